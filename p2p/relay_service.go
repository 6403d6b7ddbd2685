package p2p

import (
	"slices"

	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
)

// updateRelayService starts relaying once the node is reachable, and stops once it is known not to be. libp2p's own
// switch follows only AutoNAT. Calls must not overlap.
func (h *Host) updateRelayService() {
	if h.cfg.NoRelaying || OnlyLoopback(h.cfg.Listen) {
		return
	}
	var err error
	switch reach := h.policy.reach.status(); {
	case reach == ReachPrivate:
		err = h.stopRelayService()
	case h.relays.service.Load() != nil:
	case reach == ReachPublic, h.cfg.Reach == ReachPublic:
		err = h.startRelayService()
	}
	if err != nil {
		h.log.Warn("cannot start or stop relaying", "err", err)
	}
}

// startRelayService does nothing until the node announces a public address. Peers derive their relay addresses from
// that only once, when they reserve a slot.
func (h *Host) startRelayService() error {
	if !slices.ContainsFunc(h.base.Peerstore().Addrs(h.ID()), isPublicDirect) {
		return nil
	}
	service, err := relay.New(h.base, relay.WithResources(relayResources(h.cfg)), relay.WithACL(h.relays))
	h.relays.service.Store(service)
	return err
}

func (h *Host) stopRelayService() error {
	if service := h.relays.service.Swap(nil); service != nil {
		return service.Close()
	}
	return nil
}
