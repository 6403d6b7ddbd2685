package p2p

import (
	"net/netip"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// reachability decides whether the internet can dial this node. AutoNAT's verdict counts if there is one. But AutoNAT
// asks only peers with public addresses, so the first server of a network gets none. Inbound connections decide then.
type reachability struct {
	mu      sync.Mutex
	verdict network.Reachability
	callers []caller // oldest first
}

// A caller is a connected peer that dialled this node from the internet, without a relay or hole punching.
type caller struct {
	id      peer.ID
	subnet  netip.Prefix
	dialled ma.Multiaddr // this node's address, as the peer claims
}

func (r *reachability) setVerdict(v network.Reachability) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.verdict = v
}

// addCaller records an inbound connection from remote to dialled, if it crossed the internet.
func (r *reachability) addCaller(id peer.ID, remote, dialled ma.Multiaddr) {
	from, _ := remoteIP(remote)
	to, _ := remoteIP(dialled)
	sameProtocol := func(a, b ma.Component) bool { return a.Code() == b.Code() }
	if !isPublicDirect(remote) || !isPublicDirect(dialled) || !slices.EqualFunc(remote, dialled, sameProtocol) ||
		siteOfAddr(from) == siteOfAddr(to) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.ContainsFunc(r.callers, func(c caller) bool { return c.id == id }) {
		r.callers = append(r.callers, caller{id, siteOfAddr(from), dialled})
	}
}

// forget drops a disconnected peer.
func (r *reachability) forget(id peer.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.callers = slices.DeleteFunc(r.callers, func(c caller) bool { return c.id == id })
}

// status returns what is known about this node, or ReachAuto if nothing is.
func (r *reachability) status() Reach {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.verdict == network.ReachabilityPrivate:
		return ReachPrivate
	case r.verdict == network.ReachabilityPublic, len(r.callers) > 0:
		return ReachPublic
	}
	return ReachAuto
}

// missingAddr returns the address that callers dialled, if own has no public address of that IP version. Otherwise it
// returns nil. This is how a server behind 1:1 NAT learns its address; libp2p waits for four observers. Callers can
// lie, so each subnet has one vote, and the oldest caller breaks a tie.
func (r *reachability) missingAddr(own []ma.Multiaddr) (best ma.Multiaddr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.verdict == network.ReachabilityPrivate {
		return nil
	}
	own = filterAddrs(own, isPublicDirect)
	voted, votes := map[netip.Prefix]bool{}, map[string]int{}
	var claims []ma.Multiaddr
	for _, c := range r.callers {
		sameVersion := func(a ma.Multiaddr) bool { return a[0].Code() == c.dialled[0].Code() }
		if !voted[c.subnet] && !slices.ContainsFunc(own, sameVersion) {
			voted[c.subnet] = true
			votes[c.dialled.String()]++
			claims = append(claims, c.dialled)
		}
	}
	for _, a := range claims {
		if best == nil || votes[a.String()] > votes[best.String()] {
			best = a
		}
	}
	return best
}

// isUnaided reports whether c leads to a member at a public address, and needed neither a relay nor hole punching.
// The end that accepted such a connection is reachable.
func (h *Host) isUnaided(c network.Conn) bool {
	id := c.RemotePeer()
	// The relayed connection is still open when hole punching reports its result.
	return isPublicDirect(c.RemoteMultiaddr()) && h.isMember(id) && !h.relays.isPunched(id) && !h.mayBeMeeting(c) &&
		!slices.ContainsFunc(h.base.Network().ConnsToPeer(id), func(c network.Conn) bool { return c.Stat().Limited })
}

// serverConns returns the connections that this node dialled to reachable members, oldest first.
func (h *Host) serverConns() []network.Conn {
	conns := slices.DeleteFunc(h.base.Network().Conns(), func(c network.Conn) bool {
		return c.Stat().Direction != network.DirOutbound || !h.isUnaided(c)
	})
	slices.SortFunc(conns, func(a, b network.Conn) int { return a.Stat().Opened.Compare(b.Stat().Opened) })
	return conns
}

// isOnlyServer reports whether the network is small, and id is the only reachable member that this node has dialled.
func (h *Host) isOnlyServer(id peer.ID) bool {
	if h.dht.RoutingTable().Size() >= h.dht.BucketSize() {
		return false
	}
	conns := h.serverConns()
	return len(conns) > 0 && !slices.ContainsFunc(conns, func(c network.Conn) bool { return c.RemotePeer() != id })
}
