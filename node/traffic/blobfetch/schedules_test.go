package blobfetch

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var schedules = flag.Uint64("schedules", 1000, "number of seeds for TestSchedules")

// Whatever the other sources do, a download finishes if one is honest, and blames none that did not lie.
func TestSchedules(t *testing.T) {
	n := *schedules
	if testing.Short() {
		n /= 10
	}
	for seed := range n {
		inVirtualTime(t, fmt.Sprint(seed), func(t *testing.T) {
			l := randomLab(t, rand.New(rand.NewPCG(seed, 83)))
			l.demand.IsSplit = seed%7 == 0
			job := l.job()
			job.LoginExpires = seed%5 == 0
			took, err := l.run(job)
			all := append([]*fake{l.registry}, l.peers...)
			if err != nil && slices.ContainsFunc(all, (*fake).isHonest) {
				t.Errorf("after %s: %v", took, err)
			}
			for i, f := range all {
				if f.was(Corrupt) && !f.lies || f.open.Load() != 0 {
					t.Errorf("source %d was blamed, or has open streams", i)
				}
				t.Logf("source %d: %+v", i, f)
			}
		})
	}
}

// randomLab has a hundredth of the real sizes and rates.
func randomLab(t *testing.T, r *rand.Rand) *lab {
	size := 1 + r.Int64N([]int64{100, 80_000, 400_000, 400_000}[r.IntN(4)])
	source := func(kind Kind) *fake {
		f := &fake{kind: kind, rate: float64(int(8000) << r.IntN(7)), shared: r.IntN(2) == 0}
		f.latency, f.faultAt = time.Duration(r.IntN(200))*ms, r.Int64N(size)*r.Int64N(3)/2
		switch r.IntN(6) {
		case 0, 1:
			f.lies = kind != Registry || r.IntN(3) == 0
		case 2:
			f.stalls = true
		case 3:
			f.vanishes = true
		}
		switch r.IntN(5) {
		case 0:
			f.ignoresRanges = true
		case 1:
			f.sendsAtMost = 2000 + r.Int64N(size)
		case 2:
			f.maxOpen = 1 + r.Int64N(3)
		}
		return f
	}
	var peers []*fake
	for range r.IntN(6) {
		peers = append(peers, source([]Kind{Holder, Holder, Holder, Relay, Swarm}[r.IntN(5)]))
	}
	l := newLab(t, int(size), source(Registry), peers...)
	l.policy = l.policy.ScaledDown(100)
	l.pool = NewPool(l.policy, 1<<r.IntN(6))

	someRange := func() Range { return Range{r.Int64N(size), size}.head(1 + r.Int64N(size)>>r.IntN(6)) }
	l.demand = Demand{IsRelayed: r.IntN(3) == 0, Background: r.IntN(9) == 0}
	for range r.IntN(4) {
		l.demand.Readers = append(l.demand.Readers, someRange())
	}
	if r.IntN(10) == 0 {
		l.demand.MaxRate = 50_000
	}
	if r.IntN(4) == 0 { // a crash has left some ranges, perhaps damaged
		copy(l.file, l.data)
		l.progress.Have = Set(nil).With(someRange(), someRange())
		if l.file[r.Int64N(size)]++; r.IntN(2) == 0 {
			l.progress.Trusted = l.progress.Have
		}
	}
	return l
}
