package network

import (
	"cmp"
	"context"
	"net/netip"

	"github.com/dockchains/dockchain/p2p"
)

// discoveryConfig returns the function that finds peers in the mainline DHT, or nil if discovery is off.
func (n *Network) discoveryConfig() p2p.FindFunc {
	if !n.cfg.FindsPeers() {
		return nil
	}
	return func(ctx context.Context, at p2p.Rendezvous, port uint16, heard func(netip.AddrPort)) error {
		return n.swarm.AskMainline(ctx, at, port, heard)
	}
}

// expectsOutside reports whether this node looks for the public network, so that neighbours alone are too few.
func (n *Network) expectsOutside() bool {
	return n.cfg.FindsPeers() && cmp.Or(n.cfg.Network, "public") == "public"
}

// noticeRouter implements notices.Router.
type noticeRouter struct {
	*p2p.Host
	expectsOutside bool
}

func (r noticeRouter) ExpectsOutside() bool { return r.expectsOutside }

// advertise implements [p2p.Config.Advertise]. The host calls it only if discovery is on.
func (n *Network) advertise(ctx context.Context, at p2p.Rendezvous, port4, port6 uint16) error {
	return n.swarm.AnnounceMainline(ctx, at, port4, port6)
}
