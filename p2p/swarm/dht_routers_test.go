package swarm

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anacrolix/dht/v2"
)

func TestSilentRoutersDelayNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		names := routerResolver{uplink: func() string { return "" }, lookup: func(_ context.Context, host string) ([]netip.Addr, error) {
			if host == "slow" {
				time.Sleep(10 * time.Second)
			}
			return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
		}}
		began := time.Now()
		live := liveRouters([]string{"slow:1", "a:2", "b:3", "c:4", "d:5", "live:6"}, names.resolve, func(a dht.Addr) bool {
			if a.Port() != 6 {
				time.Sleep(2 * time.Second)
			}
			return a.Port() == 6
		})
		if took := time.Since(began); len(live) != 1 || took > routerGrace {
			t.Errorf("got %v after %s", live, took)
		}
		if got := liveRouters([]string{"a:2", "b:3"}, names.resolve, func(dht.Addr) bool { return false }); len(got) != 1 {
			t.Errorf("in an air gap, got %v", got)
		}
		time.Sleep(time.Minute) // the other queries end
	})
}

func TestRouterNameIsRetriedSoon(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		lookups := 0
		names := routerResolver{uplink: func() string { return "" }, lookup: func(context.Context, string) ([]netip.Addr, error) {
			lookups++
			if lookups == 1 {
				return nil, errors.New("no network")
			}
			return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
		}}
		for i, want := range []int{0, 0, 1, 1} {
			if got := names.resolve("router:6881"); len(got) != want || lookups != want+1 {
				t.Errorf("call %d: %v after %d lookups", i, got, lookups)
			}
			time.Sleep(time.Second / 2)
		}
	})
}

// A line may come up some minutes after the node. In an air gap, a name is then looked up every five minutes, unless the
// machine changes networks.
func TestRouterNameInAirGap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		lookups, uplink := 0, "air gap"
		names := routerResolver{uplink: func() string { return uplink }, lookup: func(context.Context, string) ([]netip.Addr, error) {
			lookups++
			return nil, errors.New("no network")
		}}
		lookupsIn := func(seconds int) int {
			lookups = 0
			for range seconds {
				names.resolve("router:6881")
				time.Sleep(time.Second)
			}
			return lookups
		}
		first, soon := lookupsIn(60), lookupsIn(240)
		lookupsIn(300)
		later := lookupsIn(3600)
		uplink = "home"
		if moved := lookupsIn(1); first < 5 || soon < 3 || later != 12 || moved != 1 {
			t.Errorf("%d lookups in the first minute, %d in four more, %d in a later hour, and %d after a move", first, soon, later, moved)
		}
	})
}
