package p2p

import (
	"context"
	"sync"
	"time"

	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	gatewayCheckInterval = 10 * time.Second // the check sends no packet
	// While no router has answered, the search is repeated with this backoff.
	minUPnPBackoff, maxUPnPBackoff = 30 * time.Second, time.Hour
)

// upnp is a NAT manager that keeps looking for a router. libp2p's own searches only once, at its creation.
type upnp struct {
	stop context.CancelFunc
	done chan struct{}

	mu      sync.Mutex
	current basichost.NATManager
}

// newUPnP returns a manager that replaces the result of search whenever gateway returns something new, and with backoff
// while that has found no router. gateway identifies the way to the internet, and is empty if there is none.
func newUPnP(search func() basichost.NATManager, gateway func() string) *upnp {
	ctx, stop := context.WithCancel(context.Background())
	last, searched := gateway(), time.Now()
	u := &upnp{stop: stop, done: make(chan struct{}), current: search()}
	go func() {
		defer close(u.done)
		backoff := retry.Backoff{Min: minUPnPBackoff, Max: maxUPnPBackoff}
		for pause := backoff.Min; retry.Sleep(ctx, gatewayCheckInterval); {
			now := gateway()
			switch {
			case now == "":
				last = ""
				continue
			case now != last:
				pause = backoff.Min
			case !u.HasDiscoveredNAT() && time.Since(searched) >= pause:
				pause = backoff.Next(pause)
			default:
				continue
			}
			_ = u.manager().Close() // first, because it removes its mappings, which the same router would get again
			u.mu.Lock()
			u.current, last, searched = search(), now, time.Now()
			u.mu.Unlock()
		}
	}()
	return u
}

func (u *upnp) manager() basichost.NATManager {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.current
}

// HasDiscoveredNAT implements basichost.NATManager.
func (u *upnp) HasDiscoveredNAT() bool { return u.manager().HasDiscoveredNAT() }

// GetMapping implements basichost.NATManager.
func (u *upnp) GetMapping(a ma.Multiaddr) ma.Multiaddr { return u.manager().GetMapping(a) }

// Close stops searching, and removes the mappings.
func (u *upnp) Close() error {
	u.stop()
	<-u.done
	return u.manager().Close()
}
