package relay

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// A relayFixture is a Relay with the smallest window.
type relayFixture struct {
	*Relay
	data   []byte
	have   blobfetch.Set
	ingest string // the path of containerd's file
}

func newRelayFixture(t *testing.T, size int64) *relayFixture {
	f := &relayFixture{data: make([]byte, size), ingest: filepath.Join(t.TempDir(), "data")}
	_, _ = rand.Read(f.data)
	job := blobfetch.Job{Size: size, Range: blobfetch.Range{To: size}, Window: blobfetch.MinWindow}
	f.Relay = New(job, blobfetch.NewWindow(job, job.Range), func() (*os.File, bool) {
		file, err := os.Open(f.ingest)
		return file, err == nil
	})
	return f
}

// fill writes the bytes up to end, in pairs whose second part arrives first.
func (f *relayFixture) fill(end int64) {
	const step = 100_000
	for at := f.have.End(0); at < end; at += 2 * step {
		for _, from := range []int64{min(at+step, end), at} {
			r := blobfetch.Range{From: from, To: min(from+step, end)}
			f.have = f.have.With(r)
			_ = f.Write(f.data[r.From:r.To], r.From, blobfetch.Progress{Have: f.have, Trusted: f.have})
		}
	}
}

func readRelay(ctx context.Context, r *Reader) (all []byte, err error) {
	defer r.Close()
	for r.off < r.relay.size && err == nil {
		var b []byte
		b, err = r.Next(ctx, r.relay.size)
		all = append(all, b...)
	}
	return all, err
}

func TestRelaySendsOnlyItsOwnBytesFromContainerd(t *testing.T) {
	t.Parallel()
	const size, from = 3<<20 + 17, 5
	for name, c := range map[string]struct {
		file  func(data []byte) []byte
		delay time.Duration
		end   int
	}{
		"same":      {bytes.Clone, 0, size},
		"late":      {bytes.Clone, ingestWait / 2, size},
		"short":     {func(b []byte) []byte { return b[:relayChunk+9] }, 0, relayChunk},
		"different": {func(b []byte) []byte { b[2*relayChunk-1]++; return b }, 0, relayChunk},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newRelayFixture(t, size)
				if f.fill(size); f.hasStart() {
					t.Error("the relay offers bytes that are gone")
				}
				f.releaseWindow()
				_ = os.WriteFile(f.ingest, nil, 0o600)
				time.AfterFunc(c.delay, func() { _ = os.WriteFile(f.ingest, c.file(bytes.Clone(f.data)), 0o600) })
				got, err := readRelay(t.Context(), f.Open(from, true))
				if !bytes.Equal(got, f.data[from:c.end]) || (err == nil) != (c.end == size) {
					t.Errorf("got %d bytes and %v, want the %d that passed", len(got), err, c.end-from)
				}
			})
		})
	}
}

func TestRelayWaitsOnlyForQuickMembers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		isMember, hasIngest bool
		pause               time.Duration // after each of two reads
		holds               bool
	}{
		"member":          {isMember: true, pause: maxHold / 2, holds: true},
		"slow member":     {isMember: true, pause: maxHold * 2 / 3},
		"with containerd": {isMember: true, hasIngest: true},
		"stranger":        {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newRelayFixture(t, 2*blobfetch.MinWindow)
				if f.fill(blobfetch.MinWindow); c.hasIngest {
					_ = os.WriteFile(f.ingest, nil, 0o600)
				}
				_, _ = f.window.Read(t.Context(), nil, blobfetch.MinWindow-1) // the client is ahead
				r := f.Open(0, c.isMember)
				defer r.Close()
				for range 2 {
					_, _ = r.Next(t.Context(), f.size)
					time.Sleep(c.pause)
				}
				if holds := f.Demand().Readers[0].From == r.off; holds != c.holds {
					t.Errorf("the reader holds the window: %t", holds)
				}
			})
		})
	}
}

func TestRelayEndsWaitingReaders(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*Relay){
		"failure":  (*Relay).Stop,
		"mismatch": func(m *Relay) { _ = m.Discard(nil) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newRelayFixture(t, 1000)
				f.fill(10)
				time.AfterFunc(time.Second, func() { end(f.Relay) })
				if got, err := readRelay(t.Context(), f.Open(0, true)); len(got) != 10 || !errors.Is(err, ErrStopped) {
					t.Errorf("got %d bytes and %v", len(got), err)
				}
			})
		})
	}
}

func TestFinishedDownloadsYieldTheirMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var budget Budget
		lingering := func() int {
			budget.mu.Lock()
			defer budget.mu.Unlock()
			return len(budget.lingering)
		}
		finish := func(reserved int64) *relayFixture {
			if ok := budget.Reserve(reserved); !ok {
				t.Fatal("finished downloads keep the memory")
			}
			f := newRelayFixture(t, 10)
			f.fill(10)
			budget.Linger(f.Relay, reserved, func() {})
			return f
		}
		reader, idle := finish(MaxWindow).Open(0, true), finish(MaxWindow)
		for range 2 * maxLingering {
			finish(MaxWindow)
		}
		if ok := budget.Reserve(windowBudget); ok || idle.hasStart() || lingering() > maxLingering {
			t.Errorf("the budget is exceeded: %d bytes, %d relays", budget.used, lingering())
		}
		time.Sleep(relayLinger + time.Second)
		if _, err := readRelay(t.Context(), reader); err != nil {
			t.Errorf("a running upload: %v", err)
		}
		time.Sleep(relayLinger)
		if ok := budget.Reserve(windowBudget); !ok || lingering() > 0 {
			t.Errorf("%d bytes and %d relays are left", budget.used, lingering())
		}
	})
}
