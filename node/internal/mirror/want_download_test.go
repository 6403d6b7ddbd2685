package mirror

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// wantFromHolder returns a Want on a node whose only neighbour has the blob, and sends it at rate bytes per second.
func wantFromHolder(t *testing.T, size int, rate float64) *Want {
	v := newVillage(t, 1, 2, size)
	v.bad(1, blobComplete, 0, func(_ *villager, c net.Conn, _ downloadRequest) {
		if says(c, downloadResponse{Size: v.blob.Size}) {
			_, _ = io.Copy(c, &pacedReader{v.blob.Size, rate})
		}
	})
	t.Cleanup(func() { time.Sleep(time.Minute) }) // the sender ends
	site := v.all[v.ids()[1]].site
	site.cfg = site.cfg.normalized()
	return site.Want(v.blob, KnownVisibility(AudiencePublic), nil)
}

func TestHolderLagsBehindMinRate(t *testing.T) {
	t.Parallel()
	for rate, want := range map[float64]error{1e3: errNeighbourSlow, 1e6: errNeighbourSlow, 5e6: nil} {
		synctest.Test(t, func(t *testing.T) {
			p := wantFromHolder(t, minRatedSize, rate).OpenFromNeighbour(t.Context(), 0)
			defer p.Close()
			p.minRate = p.slowLimit().rate
			began := time.Now()
			if _, err := io.Copy(io.Discard, p); !errors.Is(err, want) || time.Since(began) > time.Second {
				t.Errorf("at %g bytes per second: %v after %s, want %v", rate, err, time.Since(began), want)
			}
		})
	}
}

func TestBusyHolderMaySendSmallBlobs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := wantFromHolder(t, 2<<20, 1e6).OpenFromNeighbour(t.Context(), 0)
		defer p.Close()
		p.minRate = p.slowLimit().rate
		if _, err := io.Copy(io.Discard, p); err != nil {
			t.Error(err)
		}
	})
}

// AskAll includes a neighbour in its cooldown, unless it sent corrupt data.
func TestAskAll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := wantFromHolder(t, minRatedSize, 1e6)
		holder := w.candidates()[0]
		w.markStalled(holder)
		if w.OpenFromNeighbour(t.Context(), 0) != nil {
			t.Fatal("the cooldown was ignored")
		}
		w.AskAll()
		p := w.OpenFromNeighbour(t.Context(), 0)
		if p == nil {
			t.Fatal("the neighbour was not asked")
		}
		defer p.Close()
		w.site.health.markCorrupt(holder, corruptCooldown)
		if w.OpenFromNeighbour(t.Context(), 0) != nil {
			t.Error("a neighbour with corrupt data was asked")
		}
	})
}
