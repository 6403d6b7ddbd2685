package p2p

import (
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// A census counts the connected peers of this network. It decides whether the node looks for more.
type census struct {
	members    int
	hasOutside bool // some member is not a neighbour
	rank       int  // members with a lower ID than this node's
}

func (h *Host) census() (c census) {
	for _, id := range h.base.Network().Peers() {
		if !h.isMember(id) {
			continue
		}
		c.members++
		c.hasOutside = c.hasOutside || h.IsOutside(id)
		if id < h.ID() {
			c.rank++
		}
	}
	return c
}

func (c census) hasFew() bool { return c.members < minMembers }

// isIsolated reports whether the node has enough peers, but only neighbours.
func (c census) isIsolated() bool { return !c.hasFew() && !c.hasOutside }

// stride returns n if the node makes every nth attempt of a lone node's search. In an isolated group, the node with
// the lowest ID makes them all. It may be unable to search, so the others take turns, and together make fewer than
// twice as many.
func (c census) stride() int {
	if !c.isIsolated() || c.rank == 0 {
		return 1
	}
	return c.members/2 + 1
}

// hasTurn reports whether the node makes the attempt with the given number, or leaves it to its neighbours.
func (c census) hasTurn(attempt int) bool { return (c.rank+attempt)%c.stride() == 0 }

// seeksStrangers reports whether the node may look for unknown peers although it has enough neighbours.
func (h *Host) seeksStrangers() bool { return h.cfg.Find != nil && h.cfg.Members == nil }

// IsOutside reports whether a peer is connected and is not a neighbour. Neighbours are on this machine or in one of its
// subnets. In an open network with Config.Find, so are site members (see Favour) and all peers at private addresses,
// because they do not show that the node has reached the internet.
func (h *Host) IsOutside(id peer.ID) bool {
	conns := h.base.Network().ConnsToPeer(id)
	if len(conns) == 0 || (h.seeksStrangers() && h.isFavoured(id)) {
		return false
	}
	return !slices.ContainsFunc(conns, func(c network.Conn) bool {
		ip, relayed := remoteIP(c.RemoteMultiaddr())
		return !relayed && (h.isOnLink(ip) || (h.seeksStrangers() && isPrivateIP(ip)))
	})
}

func (h *Host) isOnLink(ip netip.Addr) bool { return ip.IsLoopback() || h.plain.lan.OnLink(ip) }

// isOffLink reports whether a has a DNS name, or an IP beyond this machine's subnets.
func (h *Host) isOffLink(a ma.Multiaddr) bool {
	ip, _ := remoteIP(a)
	return !h.isOnLink(ip)
}
