package site

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// gather has so many members of one site run, until the end of the test.
func gather(t *testing.T, c *crowd, n int) (sites []*Site) {
	t.Helper()
	first := c.add(t, "0", "office", aSecret)
	sites = append(sites, first)
	for i := 1; i < n; i++ {
		s := c.add(t, peer.ID(fmt.Sprint(i)), "", "")
		s.members.site, s.members.key = first.members.site, first.members.key
		sites = append(sites, s)
	}
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for _, s := range sites {
		wg.Go(func() { s.Run(ctx) })
	}
	t.Cleanup(func() { stop(); wg.Wait() })
	return sites
}

// Members of a large site quickly find enough other members, and no node is contacted by all of them.
func TestFindMembers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrowd()
		sites := gather(t, c, 200)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		most := 0
		for i, s := range sites {
			if n := s.members.count(); n < targetMembers {
				t.Errorf("node %d knows %d members", i, n)
			}
			most = max(most, len(c.asked[s.deps.Net.ID()]))
		}
		if most > 150 {
			t.Errorf("one is asked %d times", most)
		}
	})
}

// A partitioned site reconnects, even if the halves cannot find each other in the DHT.
func TestPartitionedSiteReconnects(t *testing.T) {
	t.Parallel()
	t.Run("short", func(t *testing.T) { testPartition(t, 4*time.Minute, redialInterval) })
	t.Run("long", func(t *testing.T) { testPartition(t, time.Hour, 3*maxDiscoveryInterval) })
}

func testPartition(t *testing.T, lasts, healsWithin time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		c := newCrowd()
		sites := gather(t, c, 6)
		apart := func(a, b peer.ID) bool { return (a < "3") != (b < "3") }
		whole := func(want int) {
			t.Helper()
			synctest.Wait()
			for i, s := range sites {
				if n := s.members.count(); n != want {
					t.Errorf("node %d knows %d members, want %d", i, n, want)
				}
			}
		}
		time.Sleep(time.Minute)
		whole(5)
		c.mu.Lock()
		c.cut, c.apart = apart, apart
		c.mu.Unlock()
		for _, a := range sites {
			for _, b := range sites {
				if apart(a.deps.Net.ID(), b.deps.Net.ID()) {
					a.Disconnected(b.deps.Net.ID())
				}
			}
		}
		time.Sleep(lasts)
		whole(2)
		c.mu.Lock()
		c.cut = nil
		c.mu.Unlock()
		time.Sleep(healsWithin)
		whole(5)
	})
}

// A member that joins late, or has lost all other members, finds the site quickly.
func TestIsolatedMemberRetriesDiscovery(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrowd()
		sites := gather(t, c, 2)
		time.Sleep(time.Hour)
		synctest.Wait()
		sites[0].Disconnected("1")
		sites[1].Disconnected("0")
		time.Sleep(2 * minDiscoveryInterval)
		synctest.Wait()
		if !sites[0].IsMember("1") || !sites[1].IsMember("0") {
			t.Error("they are alone")
		}
	})
}

func TestLookupSchedule(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var schedule lookupSchedule
		for _, day := range []struct{ members, lookups int }{{0, 288}, {5, 15}, {5, 12}, {6, 15}, {targetMembers, 0}} {
			lookups := 0
			for range 24 * time.Hour / maxDiscoveryInterval {
				if schedule.take(day.members) {
					lookups++
				}
				time.Sleep(maxDiscoveryInterval)
			}
			if lookups != day.lookups {
				t.Errorf("%d lookups in a day with %d members, want %d", lookups, day.members, day.lookups)
			}
		}
	})
}
