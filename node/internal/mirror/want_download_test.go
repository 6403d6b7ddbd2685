package mirror

import (
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// wantFromHolder returns a Want on a node whose only neighbour has the blob, and sends it at rate bytes per second.
// The neighbour waits pauses[i] before packet i.
func wantFromHolder(t *testing.T, size int, rate float64, pauses ...time.Duration) *Want {
	v := newVillage(t, 1, 2, size)
	v.bad(1, blobComplete, 0, func(_ *villager, c net.Conn, _ downloadRequest) {
		blob := &pacedReader{v.blob.Size, rate}
		for i, ok := 0, says(c, downloadResponse{Size: v.blob.Size}); ok; i++ {
			if i < len(pauses) {
				time.Sleep(pauses[i])
			}
			_, err := io.CopyN(c, blob, 2<<10)
			ok = err == nil
		}
	})
	t.Cleanup(func() { time.Sleep(time.Minute) }) // the sender ends
	site := v.all[v.ids()[1]].site
	return site.Want(v.blob, termsWith(nil), nil)
}

func TestHolderLagsBehindMinRate(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		rate   float64
		pauses []time.Duration
		want   error
		within time.Duration
	}{
		"fast":                        {5e6, nil, nil, time.Second},
		"slow":                        {1e6, nil, errNeighbourSlow, 450 * ms},
		"very slow":                   {50e3, nil, errNeighbourSlow, 400 * ms},
		"pause before the first byte": {50e6, []time.Duration{400 * ms}, nil, time.Second},
		"early pause":                 {50e6, []time.Duration{0, 1500 * ms}, nil, 2 * time.Second},
		"several pauses":              {50e6, slices.Repeat([]time.Duration{300 * ms}, 5), nil, 2 * time.Second},
		"slow after a pause":          {1e6, []time.Duration{400 * ms}, errNeighbourSlow, 850 * ms},
		"endless pauses":              {50e6, slices.Repeat([]time.Duration{300 * ms}, 99), errNeighbourSlow, 2400 * ms},
		"frozen":                      {50e6, []time.Duration{0, 30 * time.Second}, errNeighbourSlow, 2400 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := wantFromHolder(t, minRatedSize, tc.rate, tc.pauses...).OpenFromNeighbour(t.Context(), 0)
			defer p.Close()
			p.minRate = p.slowLimit().rate
			began := time.Now()
			if _, err := io.Copy(io.Discard, p); !errors.Is(err, tc.want) || time.Since(began) > tc.within {
				t.Errorf("%s: %v after %s, want %v within %s", name, err, time.Since(began), tc.want, tc.within)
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
