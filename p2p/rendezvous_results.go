package p2p

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// maxLookupSites limits the distinct subnets whose addresses one lookup collects.
const maxLookupSites = 4096

// lookupResults queues the addresses of a running lookup. It keeps one per subnet and returns them in random order,
// which an attacker cannot influence.
type lookupResults struct {
	allow func(netip.AddrPort) bool
	count int // accepted addresses; read only after the lookup ends
	taken int

	mu    sync.Mutex
	sites map[netip.Prefix]bool
	queue []netip.AddrPort // addresses that were found but not yet handed out
	done  bool
	more  *signal
}

func newLookupResults(may func(netip.AddrPort) bool) *lookupResults {
	return &lookupResults{allow: may, sites: map[netip.Prefix]bool{}, more: newSignal()}
}

func (f *lookupResults) add(at netip.AddrPort) {
	at = netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
	if !f.allow(at) {
		return
	}
	site := siteOfAddr(at.Addr())
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.sites[site] || len(f.sites) >= maxLookupSites {
		return
	}
	f.sites[site] = true
	f.queue = append(f.queue, at)
	f.count++
	f.more.broadcast()
}

// end marks the lookup as finished.
func (f *lookupResults) end() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done = true
	f.more.broadcast()
}

// next waits for an address. It returns false if the results are exhausted, maxFound is reached or ctx is done.
func (f *lookupResults) next(ctx context.Context) (netip.AddrPort, bool) {
	for {
		at, more, ok := f.tryNext()
		if more == nil {
			return at, ok
		}
		select {
		case <-ctx.Done():
			return at, false
		case <-more:
		}
	}
}

// tryNext takes one address from the lookup's results without blocking. If more is not nil, no address is ready yet:
// wait on that channel and call again.
func (f *lookupResults) tryNext() (at netip.AddrPort, more <-chan struct{}, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch n := len(f.queue); {
	case f.taken >= maxFound, n == 0 && f.done:
		return at, nil, false
	case n == 0:
		return at, f.more.wait(), false
	default:
		i := rand.IntN(n)
		at, f.queue[i] = f.queue[i], f.queue[n-1]
		f.queue = f.queue[:n-1]
		f.taken++
		return at, nil, true
	}
}

func multiaddrOf(at netip.AddrPort) ma.Multiaddr {
	a, _ := manet.FromNetAddr(&net.TCPAddr{IP: at.Addr().AsSlice(), Port: int(at.Port())})
	return a
}

// isSelfOrConnected says whether an address is this node's, or that of a peer who is connected.
func (h *Host) isSelfOrConnected(at netip.AddrPort) bool {
	a := multiaddrOf(at)
	if ma.Contains(h.addrs(), a) {
		return true
	}
	for _, id := range h.base.Network().Peers() {
		if ma.Contains(h.base.Peerstore().Addrs(id), a) {
			return true
		}
	}
	return false
}
