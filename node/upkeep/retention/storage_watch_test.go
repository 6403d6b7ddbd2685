package retention

import (
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/store/blobs"
)

func TestSpaceWatch(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		free, used, frees, expected int64
		want                        int // collections in five minutes
	}{
		"enough space":     {free: 100, used: 500},
		"empty cache":      {free: 10},
		"one is enough":    {free: 10, used: 500, frees: 90, want: 1},
		"little by little": {free: 10, used: 500, frees: 1, want: 90},
		"all is pinned":    {free: 10, used: 500, want: 8},
		"a pull that fits": {free: 150, used: 500, expected: 50},
		"before a pull":    {free: 150, used: 500, expected: 80, frees: 10, want: 3},
		"during a pull":    {free: 150, used: 500, expected: 80, want: 150},
	} {
		u := blobs.Usage{Bytes: c.used, Free: c.free, Disk: 1000, Limits: StorageConfig{KeepFreePercent: 10}.Limits(1000)}
		u.Expected = c.expected
		got := 0
		w := spaceWatch{
			usage:   func() blobs.Usage { return u },
			collect: func() { got, u.Bytes, u.Free = got+1, u.Bytes-c.frees, u.Free+c.frees },
		}
		synctest.Test(t, func(*testing.T) {
			for range 5 * time.Minute / spaceInterval {
				w.check(c.expected > 0)
				time.Sleep(spaceInterval)
			}
		})
		if got != c.want {
			t.Errorf("%s: %d collections, want %d", name, got, c.want)
		}
	}
}

func TestSpaceLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		space := NewSpaceLog(slog.New(slog.NewTextHandler(&out, nil)))
		log := space.Logger().With("a", "b")
		for range 2 {
			for range 3 {
				log.Warn("no blob", "err", &blobs.QuotaError{})
				log.Warn("no record", "err", syscall.ENOSPC)
				log.Warn("unrelated", "err", syscall.EIO)
				time.Sleep(fullLinger / 2)
				space.observe(false)
			}
			time.Sleep(fullLinger)
			space.observe(false)
			space.observe(false)
		}
		for text, want := range map[string]int{"is full": 2, "again": 2, "no blob": 2, "no record": 2, "unrelated": 6} {
			if got := strings.Count(out.String(), text); got != want {
				t.Errorf("%q is logged %d times, want %d", text, got, want)
			}
		}
	})
}
