package p2p

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// An address that eight DHT nodes name is dialled at once, even if bogus answers come first, name its subnet, and have
// filled earlier lookups.
func TestConfirmedAddressIsDialledFirst(t *testing.T) {
	t.Parallel()
	for _, earlierLookups := range []int{0, 5} {
		synctest.Test(t, func(t *testing.T) {
			w, member := &world{}, netip.MustParseAddrPort("11.0.0.1:4747")
			s := w.seeker(0, nil, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
			var votes int
			var named time.Time
			s.find = func(_ context.Context, _ Rendezvous, _ uint16, heard func(netip.AddrPort)) error {
				heard(netip.MustParseAddrPort("11.0.0.2:4747"))
				synctest.Wait()
				for i := range byte(250) {
					heard(netip.AddrPortFrom(netip.AddrFrom4([4]byte{11, 1, i, 1}), 4747))
				}
				time.Sleep(time.Second)
				named = time.Now()
				for range votes {
					heard(member)
				}
				time.Sleep(time.Second)
				return nil
			}
			for range earlierLookups {
				s.lookup(t.Context())
			}
			votes = 8
			s.lookup(t.Context())
			if at := w.visited[member]; !at.Equal(named) {
				t.Errorf("after %d lookups: named at %v, dialled at %v", earlierLookups, named, at)
			}
		})
	}
}

func TestResultsAreRankedByVotes(t *testing.T) {
	t.Parallel()
	found := newLookupResults(func(netip.AddrPort) bool { return true }, func(netip.AddrPort, int) bool { return true })
	withVotes := func(n byte) netip.AddrPort { return netip.AddrPortFrom(netip.AddrFrom4([4]byte{11, 0, n, 1}), 4747) }
	for n := range byte(9) {
		for range n {
			found.add(withVotes(n))
		}
	}
	found.end()
	for n := byte(8); n > 0; n-- {
		if got, _ := found.next(t.Context()); got != withVotes(n) {
			t.Errorf("got %s, want %s", got, withVotes(n))
		}
	}
}
