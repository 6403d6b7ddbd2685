package blobfetch

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestRegistryConnections(t *testing.T) {
	for name, tc := range map[string]struct {
		size, perHost int
		registry      *fake
		within        time.Duration
		connections   int64
	}{
		"each connection is limited": {64 * mb, 32, &fake{rate: 2 * mb, latency: 30 * ms}, 4 * time.Second, 16},
		"far away":                   {64 * mb, 32, &fake{rate: 2 * mb, latency: 200 * ms}, 6 * time.Second, 16},
		"the link is limited":        {40 * mb, 32, &fake{rate: 4 * mb, shared: true, latency: 30 * ms}, 10200 * ms, 4},
		"per_host":                   {24 * mb, 3, &fake{rate: 2 * mb, latency: 30 * ms}, 4800 * ms, 3},
		"429 beyond three":           {24 * mb, 32, &fake{rate: 2 * mb, latency: 30 * ms, maxOpen: 3}, 6 * time.Second, 4},
		"no ranges":                  {24 * mb, 32, &fake{rate: 2 * mb, ignoresRanges: true}, 12100 * ms, 1},
		"small blob":                 {8 * mb, 32, &fake{rate: 2 * mb}, 4100 * ms, 1},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			l := newLab(t, tc.size, tc.registry)
			l.pool = NewPool(l.policy, tc.perHost)
			l.mustRun(tc.within)
			l.wantCopies(1)
			if n := tc.registry.mostOpen.Load(); n > tc.connections {
				t.Errorf("%d connections, want at most %d", n, tc.connections)
			}
		})
	}
}

func TestPeers(t *testing.T) {
	holder := func(rate float64, pauses ...time.Duration) *fake {
		return &fake{kind: Holder, rate: rate * mb, latency: ms, pauses: pauses}
	}
	pauses := func(n int) []time.Duration { return slices.Repeat([]time.Duration{300 * ms}, n) }
	frozen := func() *fake { return &fake{kind: Holder, rate: 5 * mb, stalls: true, faultAt: mb} }
	for name, tc := range map[string]struct {
		size     int
		registry float64 // MB/s in all
		peers    []*fake
		within   time.Duration
		copies   float64
	}{
		"four holders":        {60, 50, []*fake{holder(5), holder(5), holder(5), holder(5)}, 3400 * ms, 0},
		"unequal holders":     {48, 50, []*fake{holder(1), holder(3), holder(8)}, 4500 * ms, 0},
		"one holder crawls":   {32, 50, []*fake{holder(0.02), holder(8)}, 4500 * ms, 0},
		"one holder freezes":  {32, 50, []*fake{frozen(), holder(8)}, 4500 * ms, 0},
		"slow holder":         {20, 10, []*fake{holder(1)}, 2600 * ms, 1},
		"very slow holder":    {20, 10, []*fake{holder(0.05)}, 2600 * ms, 1},
		"registry is as slow": {20, 1.5, []*fake{holder(1)}, 20100 * ms, 0.06},
		"small blob":          {2, 50, []*fake{holder(1)}, 2100 * ms, 0},
		"a pause":             {4, 50, []*fake{holder(50, 0, 1500*ms)}, 1700 * ms, 0},
		"several pauses":      {4, 50, []*fake{holder(50, pauses(5)...)}, 1700 * ms, 0},
		"endless pauses":      {4, 50, []*fake{holder(50, pauses(99)...)}, 3000 * ms, 1},
		"relay":               {6, 50, []*fake{{kind: Relay, rate: mb}}, 6100 * ms, 0},
		"slow relay":          {6, 50, []*fake{{kind: Relay, rate: 0.2 * mb}}, 3400 * ms, 1},
		"fast swarm":          {60, 1, []*fake{{kind: Swarm, rate: 20 * mb}}, 3100 * ms, 0.04},
		"slow swarm":          {20, 10, []*fake{{kind: Swarm, rate: 5 * mb}}, 2300 * ms, 1},
		"swarm sends nothing": {20, 10, []*fake{{kind: Swarm, stalls: true}}, 2300 * ms, 1},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			l := newLab(t, tc.size*mb, &fake{rate: tc.registry * mb, shared: true, latency: 10 * ms}, tc.peers...)
			l.mustRun(tc.within)
			l.wantCopies(tc.copies)
		})
	}
}

func TestTrialRepeatsNoBytes(t *testing.T) {
	for _, size := range []int{8, 40} {
		for _, rate := range []float64{0.2, 1.5, 3, 20} {
			inVirtualTime(t, fmt.Sprint(size, " MB, the registry at ", rate), func(t *testing.T) {
				holder, registry := &fake{kind: Holder, rate: 2 * mb, latency: ms}, &fake{rate: rate * mb, latency: 10 * ms}
				l := newLab(t, size*mb, registry, holder)
				l.demand.Readers = nil // they would have bytes confirmed
				l.mustRun(timeFor(int64(size*mb), holder.rate))
				if a, b := holder.sent.Load(), registry.sent.Load(); b == 0 || a+b > int64(size*mb) {
					t.Errorf("the holder sent %d bytes and the registry %d, want %d in all", a, b, size*mb)
				}
			})
		}
	}
}

func TestReadersComeFirst(t *testing.T) {
	const size = 48 * mb
	var eighths []Range
	for i := range int64(8) {
		eighths = append(eighths, Range{i * size / 8, (i + 1) * size / 8})
	}
	last := []Range{{size - mb, size}}
	for name, tc := range map[string]struct {
		readers  []Range
		registry *fake
		peers    []*fake
		within   time.Duration
		copies   float64
	}{
		"the last megabyte":      {last, &fake{rate: 2 * mb, shared: true}, nil, 510 * ms, 1},
		"the same beside a peer": {last, &fake{rate: 2 * mb}, []*fake{{kind: Holder, rate: 5 * mb}}, 800 * ms, 0.03},
		"eight ranges":           {eighths, &fake{rate: mb, latency: 30 * ms}, nil, 6 * time.Second, 1},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			l := newLab(t, size, tc.registry, tc.peers...)
			l.demand.Readers = tc.readers
			l.mustRun(25 * time.Second)
			l.wantCopies(tc.copies)
			if l.served == 0 || l.served > tc.within {
				t.Errorf("the readers were served after %s, want %s", l.served, tc.within)
			}
		})
	}
}

func TestLateReaderCutsOnlyLongResponses(t *testing.T) {
	for name, tc := range map[string]struct {
		size, requests int64
		rate           float64
		within         time.Duration
	}{
		"the rest is in flight":    {300_000, 1, 50_000, 6100 * ms},
		"the reader would give up": {300_000, 2, 5_000, 46 * time.Second},
		"most is still to be sent": {3_000_000, 2, 500_000, 4600 * ms},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			l := newLab(t, int(tc.size), &fake{rate: tc.rate})
			l.onWrite = func() { l.demand.Readers = []Range{{0, tc.size}, {tc.size * 3 / 4, tc.size}} }
			l.mustRun(tc.within)
			if n := l.registry.requests.Load(); n != tc.requests {
				t.Errorf("%d requests, want %d", n, tc.requests)
			}
		})
	}
}

func TestSmallPullPassesLargeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		large, small := newLab(t, 32*mb, &fake{rate: mb}), newLab(t, 100_000, &fake{rate: mb})
		large.pool = NewPool(large.policy, 1)
		small.pool = large.pool
		time.AfterFunc(5*time.Second, func() { small.mustRun(200 * ms) })
		large.mustRun(33 * time.Second)
	})
}

func TestOnlyTheLiarIsBlamed(t *testing.T) {
	for liar := range 3 {
		inVirtualTime(t, fmt.Sprint(liar), func(t *testing.T) {
			var peers []*fake
			for i := range 3 {
				peers = append(peers, &fake{kind: Holder, rate: 5 * mb, lies: i == liar})
			}
			l := newLab(t, 12*mb, &fake{rate: mb}, peers...)
			l.mustRun(7 * time.Second)
			l.wantCopies(0)
			for i, f := range peers {
				if f.was(Corrupt) != f.lies || f.was(Suspect) {
					t.Errorf("peer %d: verdicts %v", i, f.verdicts)
				}
			}
		})
	}
}

func TestPausedDownloaderSearchesAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 8*mb, &fake{rate: mb})
		l.onWrite = sync.OnceFunc(func() {
			time.Sleep(20 * time.Second)
			l.peers = []*fake{{lab: l, kind: Holder, rate: 50 * mb}}
		})
		l.mustRun(21 * time.Second)
		l.wantCopies(0.02)
	})
}

// Other nodes download the other layers over the same link, and their relays must not look slow.
func TestRelayedDownloadLeavesAFullLinkAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 20*mb, &fake{rate: mb, shared: true})
		l.demand.IsRelayed = true
		l.onWrite = func() {
			if ahead := l.progress.Have.Len() - l.progress.Have.End(0); ahead > 2*mb || l.registry.open.Load() > 2 {
				t.Fatalf("%d bytes cannot be relayed yet; %d connections", ahead, l.registry.open.Load())
			}
		}
		l.mustRun(20100 * ms)
	})
}

func TestSlowDiskDoesNotMakeHolderSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 8*mb, &fake{rate: 50 * mb}, &fake{kind: Holder, rate: 50 * mb})
		l.onWrite = func() { time.Sleep(150 * ms) }
		l.mustRun(6 * time.Second)
		l.wantCopies(0)
	})
}

func TestSavedRangesAreNotRequested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 16*mb, &fake{rate: 4 * mb})
		copy(l.file, l.data)
		l.progress.Have = Set{{0, mb}, {3 * mb, 10 * mb}}
		l.mustRun(2 * time.Second)
		l.wantCopies(0.5)
	})
}

func TestDivide(t *testing.T) {
	layer := func(pull string) usage { return usage{pull: pull, needed: 1, useful: 16} }
	preheat := usage{pull: "preheat", background: true, needed: 1, useful: 16}
	for name, tc := range map[string]struct {
		all              []usage
		limit, hardLimit int
		want             []int
	}{
		"pulls share equally":       {[]usage{layer("a"), layer("a"), layer("b")}, 8, 32, []int{2, 2, 4}},
		"readers exceed the limit":  {[]usage{{needed: 8, useful: 16}, layer("b")}, 2, 32, []int{8, 1}},
		"but not the hard limit":    {[]usage{{needed: 8, useful: 16}, layer("b")}, 2, 4, []int{3, 1}},
		"the least served is first": {[]usage{{needed: 1, received: 1}, layer("b")}, 2, 1, []int{0, 1}},
		"background keeps one":      {[]usage{preheat, layer("a")}, 8, 32, []int{1, 8}},
		"unless none is left":       {[]usage{preheat, layer("a")}, 8, 4, []int{0, 4}},
		"background alone":          {[]usage{preheat, {pull: "from peers"}}, 8, 32, []int{8, 0}},
	} {
		if got := divide(tc.all, tc.limit, tc.hardLimit); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}

// Near its end, a follower wants as little as a short reader. But it does not wait for the digest.
func TestFollowerNeedsNoShortRead(t *testing.T) {
	p, have := DefaultPolicy(), Set{{0, 63 * mb}}
	for _, from := range []int64{62 * mb, 63 * mb} {
		reader := []Range{{from, 64 * mb}}
		s := state{now: time.Second, size: 64 * mb, want: Range{0, 64 * mb}, peers: []*source{{}}}
		s.Progress, s.registry.source = Progress{Have: have, Provisional: have}, new(source)
		for want, followers := range map[verb][]Range{start: nil, wait: reader} {
			s.setDemand(Demand{Readers: reader, Followers: followers})
			if got := p.unblockReaders(&s).do; got != want {
				t.Errorf("at %d with followers %v: got action %d, want %d", from, followers, got, want)
			}
		}
	}
}
