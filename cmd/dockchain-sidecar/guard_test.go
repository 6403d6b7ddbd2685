package main

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

// The DaemonSet changes every minute. The guard gets SIGTERM after 30 seconds, unless it is kept.
func TestGuard(t *testing.T) {
	t.Parallel()
	pod := func(image string) successor { return successor{image: image, needsPull: true} }
	own, typo, right, none := pod("own"), pod("typo"), pod("right"), successor{none: true}
	for name, c := range map[string]struct {
		sets    []successor // the zero value makes the API server fail
		held    string      // a lock that another pod holds
		kept    bool
		want    []successor
		minutes int // until it ends
	}{
		"typo is corrected":       {[]successor{typo, right, none}, "", true, []successor{typo, right, none}, 3},
		"sidecar runs":            {[]successor{typo, none}, sidecarsLock, true, nil, 2},
		"deleted":                 {[]successor{own}, sidecarsLock, false, nil, 0},
		"replaced":                {[]successor{right}, guardsLock, false, []successor{right}, 0},
		"deleted during a typo":   {[]successor{typo, {}, none}, "", false, []successor{typo, none}, 2},
		"deleted without sidecar": {[]successor{own, none}, "", false, []successor{own, none}, 1},
		"API server is not there": {[]successor{{}}, "", false, nil, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got []successor
			start, life := time.Now(), 30*time.Second
			if c.kept {
				life += time.Duration(len(c.sets)) * time.Minute
			}
			minutes := func() int { return int(time.Since(start).Minutes()) }
			g := guard{
				image: "own",
				locks: t.TempDir(),
				successor: func(context.Context) (successor, error) {
					if next := c.sets[min(minutes(), len(c.sets)-1)]; next != (successor{}) {
						return next, nil
					}
					return successor{}, io.EOF
				},
				handOver: func(next successor) error { got = append(got, next); return nil },
				checkDir: func() error { return nil },
				log:      slog.New(slog.DiscardHandler),
			}
			lock, err := lockFile(filepath.Join(g.locks, cmp.Or(c.held, "other")), unix.LOCK_SH)
			must(t, err)
			defer lock.Close()
			ctx, cancel := context.WithTimeout(t.Context(), life)
			defer cancel()
			must(t, g.run(ctx))
			if !slices.Equal(got, c.want) || minutes() != c.minutes {
				t.Errorf("%s: handed over to %v, and ended after %v", name, got, time.Since(start))
			}
		})
	}
}
