package scrub

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
)

type fixture struct {
	t                    *testing.T
	store                *blobs.Store
	records              kv.Mem
	repairs, failedPulls atomic.Int32
	stop                 func()
}

func withScrubber(t *testing.T, test func(*testing.T, *fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store, err := blobs.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		f := &fixture{t: t, store: store, stop: func() {}}
		f.restart()
		defer func() { f.stop() }()
		test(t, f)
	})
}

func (f *fixture) restart() {
	f.stop()
	s := New(Deps{
		Blobs:     contentstore.NewOverlay("", f.store, nil, nil),
		Records:   &f.records,
		FailPulls: func(digest.Digest, time.Time) { f.failedPulls.Add(1) },
		Withdraw: func(digest.Digest) Repair {
			return func(context.Context) error { f.repairs.Add(1); return nil }
		},
	}, slog.New(slog.DiscardHandler))
	f.store.SetMonitor(s)
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { s.Run(ctx) })
	f.stop = func() { cancel(); wg.Wait() }
}

func (f *fixture) put(size int) digest.Digest {
	d, _, err := f.store.Ingest(f.t.Context(), digest.SHA256, bytes.NewReader(make([]byte, size)))
	if err != nil {
		f.t.Fatal(err)
	}
	return d
}

func (f *fixture) damage(d digest.Digest) digest.Digest {
	size, err := f.store.Stat(d)
	path := f.store.Path(d)
	err = errors.Join(err, os.Chmod(path, 0o600), os.WriteFile(path, bytes.Repeat([]byte{1}, int(size)), 0o600))
	if err != nil {
		f.t.Fatal(err)
	}
	return d
}

func (f *fixture) wantStoredAfter(wait time.Duration, d digest.Digest, want bool) {
	f.t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	if _, err := f.store.Stat(d); (err == nil) != want {
		f.t.Fatalf("stored = %t, want %t", err == nil, want)
	}
}

func TestRetryIsCheckedAtOnce(t *testing.T) {
	withScrubber(t, func(t *testing.T, f *fixture) {
		d := f.damage(f.put(100))
		f.store.Sending(d, "a")()
		f.store.Sending(d, "b")()
		f.wantStoredAfter(0, d, true)
		f.store.Sending(d, "a")()
		f.wantStoredAfter(0, d, false)
		f.wantStoredAfter(repairDelay, d, false)
		if f.repairs.Load() != 1 || f.failedPulls.Load() != 1 {
			t.Errorf("%d repairs and %d failed pulls, want one each", f.repairs.Load(), f.failedPulls.Load())
		}
	})
}

func TestChecksYieldToClients(t *testing.T) {
	withScrubber(t, func(_ *testing.T, f *fixture) {
		d := f.damage(f.put(5 * burstSize))
		f.store.Sending(d, "a")()
		done := f.store.Sending(d, "a")
		f.wantStoredAfter(2*burstPause, d, true)
		done()
		f.wantStoredAfter(burstPause, d, false)
	})
}

func TestIntactBlobIsCheckedLessOften(t *testing.T) {
	withScrubber(t, func(_ *testing.T, f *fixture) {
		d := f.put(100)
		for _, wait := range []time.Duration{servedDelay, time.Second, 2 * time.Second} {
			f.store.CheckLater(d)
			f.wantStoredAfter(wait, d, true)
		}
		f.store.CheckLater(f.damage(d))
		f.wantStoredAfter(3*time.Second, d, true)
		f.wantStoredAfter(time.Second, d, false)
	})
}

func TestPassResumesAndRepeatsWeekly(t *testing.T) {
	withScrubber(t, func(_ *testing.T, f *fixture) {
		a, b := f.put(burstSize+1), f.put(burstSize+2)
		first, second := min(a, b), f.damage(max(a, b))
		f.wantStoredAfter(startDelay+burstPause, second, true)
		f.restart()
		f.damage(first)
		f.wantStoredAfter(2*startDelay, second, false)
		f.restart()
		f.wantStoredAfter(passInterval-pollInterval, first, true)
		f.wantStoredAfter(2*pollInterval, first, false)
	})
}
