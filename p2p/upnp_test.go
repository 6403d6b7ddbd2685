package p2p

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
)

type searchResult struct {
	basichost.NATManager
	hasRouter bool
}

func (r searchResult) HasDiscoveredNAT() bool { return r.hasRouter }
func (searchResult) Close() error             { return nil }

func TestUPnPSearchesAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var searches atomic.Int32
		var hasRouter atomic.Bool
		var gateway atomic.Pointer[string]
		gateway.Store(new(""))
		u := newUPnP(func() basichost.NATManager {
			searches.Add(1)
			return searchResult{hasRouter: hasRouter.Load()}
		}, func() string { return *gateway.Load() })
		defer u.Close()
		for _, step := range []struct {
			what, gateway string
			hasRouter     bool
			wait          time.Duration
			want          int32
		}{
			{"without a link", "", false, time.Hour, 1},
			{"when the link comes up", "home", false, 15 * time.Second, 1},
			{"in a day without a router", "home", false, 24 * time.Hour, 29},
			{"after the router has turned UPnP on", "home", true, 24 * time.Hour, 1},
			{"at another gateway", "office", true, 15 * time.Second, 1},
		} {
			gateway.Store(&step.gateway)
			hasRouter.Store(step.hasRouter)
			time.Sleep(step.wait + time.Millisecond)
			if got := searches.Swap(0); got != step.want || u.HasDiscoveredNAT() != step.hasRouter {
				t.Errorf("%s: %d searches, want %d; has a router: %t", step.what, got, step.want, u.HasDiscoveredNAT())
			}
		}
	})
}
