package p2p

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// searchFor runs a search among n silent addresses, and returns the lookups, the dials and the retries among them.
func searchFor(t *testing.T, d time.Duration, n byte, c census, seeksStrangers bool) (lookups, dials, retries int) {
	var silent []netip.AddrPort
	for i := range n {
		silent = append(silent, netip.AddrPortFrom(netip.AddrFrom4([4]byte{11, 1, i, 1}), 4747))
	}
	synctest.Test(t, func(t *testing.T) {
		w := &world{}
		s := w.seeker(0, func() []netip.AddrPort { return silent }, func(context.Context) error { return ErrNotFound })
		s.census, s.seeksStrangers = func() census { return c }, seeksStrangers
		stop := start(t, s.run)
		time.Sleep(d)
		stop()
		lookups, dials, retries = len(w.asked), len(w.knocks), w.again
	})
	return lookups, dials, retries
}

func TestTwentyNeighboursSearchAsThreeNodes(t *testing.T) {
	t.Parallel()
	for _, d := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
		loneLookups, loneDials, _ := searchFor(t, d, 200, census{}, true)
		var lookups, dials int
		for rank := range 20 {
			l, n, _ := searchFor(t, d, 200, census{members: 19, rank: rank}, true)
			if l == 0 && d >= time.Hour {
				t.Errorf("neighbour %d has no turn in %s", rank, d)
			}
			lookups, dials = lookups+l, dials+n
		}
		if lookups < loneLookups || lookups > 3*loneLookups || dials > 3*loneDials {
			t.Errorf("in %s: %d lookups and %d dials; alone %d and %d", d, lookups, dials, loneLookups, loneDials)
		}
	}
	if lookups, _, _ := searchFor(t, time.Hour, 1, census{members: 19}, false); lookups > 0 {
		t.Errorf("a private network made %d lookups", lookups)
	}
}

func TestRetriesWithoutOutsidePeer(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		within      time.Duration
		addrs       byte
		least, most int
	}{
		{10 * time.Second, 1, 1, 1},
		{24 * time.Hour, 1, 5, 9},
		{time.Hour, 10, maxRetries, maxRetries},
	} {
		if _, _, n := searchFor(t, tc.within, tc.addrs, census{}, true); n < tc.least || n > tc.most {
			t.Errorf("%+v: %d retries", tc, n)
		}
	}
}

func TestDialWithoutOutsidePeerEndsBlackHole(t *testing.T) {
	t.Parallel()
	h := startHost(t, nil)
	for range h.blackHoles.udp.N {
		h.blackHoles.udp.RecordResult(false)
	}
	blocked := h.blackHoles.udp.State()
	connect(t, h, startHost(t, nil))
	if h.blackHoles.udp.State() == blocked {
		t.Error("UDP is still blocked")
	}
}
