package p2p

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// maxLookupAddrs limits the addresses collected in one search for this network's nodes in the BitTorrent DHT.
const maxLookupAddrs = 1 << 14

// lookupResults chooses which addresses from a running BitTorrent DHT lookup to dial. It ranks them by votes: the
// number of DHT nodes that returned them. A real node announces itself to eight DHT nodes, while a bogus address
// usually comes from one. Ties are broken at random, which an attacker cannot influence.
//
// Bogus answers often arrive first. So until the lookup ends, an address with n votes is chosen only if fewer than
// n*probesPerVote addresses were chosen before it.
type lookupResults struct {
	allow func(netip.AddrPort) bool
	spend func(at netip.AddrPort, votes int) bool // asks the rate limiter for a dial

	mu    sync.Mutex
	votes map[netip.AddrPort]int
	sites map[netip.Prefix]netip.AddrPort // the address last chosen for dialling in each subnet
	queue []netip.AddrPort                // addresses not yet chosen for dialling, in random order
	taken int
	done  bool
	more  *signal
}

func newLookupResults(allow func(netip.AddrPort) bool, spend func(netip.AddrPort, int) bool) *lookupResults {
	return &lookupResults{
		allow: allow,
		spend: spend,
		votes: map[netip.AddrPort]int{},
		sites: map[netip.Prefix]netip.AddrPort{},
		more:  newSignal(),
	}
}

// add records that one more DHT node returned the address, and queues it for dialling if it is new and allowed.
func (f *lookupResults) add(at netip.AddrPort) {
	at = netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
	allowed := f.allow(at)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.votes[at] == 0 {
		if !allowed || len(f.votes) >= maxLookupAddrs {
			return
		}
		f.queue = append(f.queue, at)
		i, last := rand.IntN(len(f.queue)), len(f.queue)-1
		f.queue[i], f.queue[last] = f.queue[last], f.queue[i]
	}
	if f.votes[at]++; f.isDue(f.votes[at]) {
		f.more.broadcast()
	}
}

// isDue reports whether an address may be dialled now, without waiting for the lookup to find better-confirmed ones.
// votes is the number of DHT nodes that returned the address. The caller holds mu.
func (f *lookupResults) isDue(votes int) bool { return f.done || f.taken < votes*probesPerVote }

// best returns the queue index of the address that the most DHT nodes returned, and their number (votes). It skips an
// address unless it has more votes than the one last dialled in its subnet. votes is 0 if no address qualifies. The
// caller holds mu.
func (f *lookupResults) best() (index, votes int) {
	for i, at := range f.queue {
		if n := f.votes[at]; n > votes && n > f.votes[f.sites[siteOfAddr(at.Addr())]] {
			index, votes = i, n
		}
	}
	return index, votes
}

// end marks the lookup as finished.
func (f *lookupResults) end() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done = true
	f.more.broadcast()
}

// next waits for the next address to dial. It returns false if the lookup has ended and no more may be dialled, if it
// has already returned maxFound addresses, or if ctx is done.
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

// tryNext takes the next address to dial from the lookup's results without blocking, and reports in ok whether it got
// one. If not, wait on the channel more and call again. If more is nil too, no further address will follow.
func (f *lookupResults) tryNext() (at netip.AddrPort, more <-chan struct{}, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	i, votes := f.best()
	if votes > 0 && !f.allow(f.queue[i]) { // retries that are over their limit must not hold up new addresses
		f.queue = slices.DeleteFunc(f.queue, func(at netip.AddrPort) bool { return !f.allow(at) })
		i, votes = f.best()
	}
	switch {
	case f.taken >= maxFound:
		return at, nil, false
	case votes > 0 && f.isDue(votes) && f.spend(f.queue[i], votes):
		at = f.queue[i]
		f.queue = slices.Delete(f.queue, i, i+1)
		f.sites[siteOfAddr(at.Addr())] = at
		f.taken++
		return at, nil, true
	case f.done:
		return at, nil, false
	}
	return at, f.more.wait(), false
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
