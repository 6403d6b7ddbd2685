package p2p

import (
	"slices"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// addrPolicy decides which addresses the node announces and which it accepts from peers. A node with a public address
// announces only public addresses and ignores private ones from the DHT, which it would dial in the wrong network. A
// node with private addresses announces those and its relay addresses. Loopback is announced only if there is nothing
// else, so that nodes on one machine find each other.
type addrPolicy struct {
	fixed        []ma.Multiaddr
	allowPrivate bool
	public       atomic.Uint32 // the ipVersions in which the node has a public address
	reach        reachability
}

// newAddrPolicy returns the policy for which addresses the node announces and accepts from peers. cfg must already be
// validated.
func newAddrPolicy(cfg Config) *addrPolicy {
	p := &addrPolicy{allowPrivate: cfg.AllowPrivate}
	for _, s := range cfg.Announce {
		if a, err := ma.NewMultiaddr(s); err == nil {
			p.fixed = append(p.fixed, a)
		}
	}
	p.public.Store(uint32(publicVersions(p.fixed)))
	return p
}

// hasPublic reports whether the node has a public address in one of the versions v. A firewall may still block it.
func (p *addrPolicy) hasPublic(v ipVersions) bool { return v.overlaps(ipVersions(p.public.Load())) }

// announced selects the addresses to announce to peers. It is libp2p's AddrsFactory.
func (p *addrPolicy) announced(all []ma.Multiaddr) []ma.Multiaddr {
	if len(p.fixed) > 0 {
		return slices.Clone(p.fixed)
	}
	own := p.selectOwn(all)
	if a := p.reach.missingAddr(own); a != nil { // only a claim of peers, so it displaces nothing
		return append(slices.Clip(own), a)
	}
	return own
}

// selectOwn selects among the addresses that libp2p knows. They include relay addresses only while no public address
// is confirmed, as with IPv6 behind a router's firewall.
func (p *addrPolicy) selectOwn(all []ma.Multiaddr) []ma.Multiaddr {
	public := publicVersions(all)
	p.public.Store(uint32(public))
	if public != 0 && !p.allowPrivate {
		return filterAddrs(all, isPublic)
	}
	if beyond := filterAddrs(all, func(a ma.Multiaddr) bool { return !manet.IsIPLoopback(a) }); len(beyond) > 0 {
		return beyond
	}
	return all
}

// filterRemote drops private addresses learned from the DHT if this node is public, unless AllowPrivate is set.
func (p *addrPolicy) filterRemote(addrs []ma.Multiaddr) []ma.Multiaddr {
	if p.hasPublic(ipV4|ipV6) && !p.allowPrivate {
		return filterAddrs(addrs, isPublic)
	}
	return addrs
}

// isPublicDirect reports whether a is public and not a relay address.
func isPublicDirect(a ma.Multiaddr) bool { return isPublic(a) && !isRelayed(a) }

// isPublic reports whether a has a public IP or a DNS name. Names count as public because their owner announced them.
func isPublic(a ma.Multiaddr) bool {
	first, _ := ma.SplitFirst(a)
	if first == nil {
		return false
	}
	switch first.Protocol().Code {
	case ma.P_DNS, ma.P_DNS4, ma.P_DNS6, ma.P_DNSADDR:
		return true
	}
	return manet.IsPublicAddr(a)
}

func filterAddrs(addrs []ma.Multiaddr, ok func(ma.Multiaddr) bool) []ma.Multiaddr {
	var out []ma.Multiaddr
	for _, a := range addrs {
		if ok(a) {
			out = append(out, a)
		}
	}
	return out
}

// OnlyLoopback reports whether listen is non-empty and contains only loopback addresses.
func OnlyLoopback(listen []string) bool {
	for _, s := range listen {
		if a, err := ma.NewMultiaddr(s); err != nil || !manet.IsIPLoopback(a) {
			return false
		}
	}
	return len(listen) > 0
}

// fullAddrs appends /p2p/ID to each address.
func fullAddrs(id peer.ID, addrs []ma.Multiaddr) []string {
	out := make([]string, 0, len(addrs))
	for _, a := range addrs {
		out = append(out, a.String()+"/p2p/"+id.String())
	}
	return out
}
