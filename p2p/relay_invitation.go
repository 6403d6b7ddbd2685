package p2p

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	ma "github.com/multiformats/go-multiaddr"
)

// Two nodes without a common IP version meet at a relay that has both. The dialler sends the relay opInvite with the
// other node's binary peer ID. The relay sends that node an empty opReserve, and the node reserves a slot. Both
// responses are empty. So a reachable node needs no slot until somebody asks for it, and announces no relay address.
const (
	opInvite  = "relay-invite"
	opReserve = "relay-reserve"

	maxInviters   = 4                // most relays that are asked for one dial, one after another
	inviteTimeout = 10 * time.Second // for all of them together
	// inviteLookupInterval and inviteLookupBurst limit a relay's DHT lookups for peers that it is asked to invite.
	inviteLookupInterval = 5 * time.Second
	inviteLookupBurst    = 32
)

// A crossVersionHost is a libp2p host that also connects to peers with which it has no IP version in common.
type crossVersionHost struct {
	host.Host
	node *Host
}

// Connect implements host.Host. It asks for an invitation only after the peer's own addresses have failed.
func (c crossVersionHost) Connect(ctx context.Context, info peer.AddrInfo) error {
	err := c.Host.Connect(ctx, info)
	mayRelay, _ := network.GetAllowLimitedConn(ctx)
	if err == nil || !mayRelay || ctx.Err() != nil || c.node.bans.has(info.ID) {
		return err
	}
	missing := missingVersion(c.node.connectedVersions(), c.Peerstore().Addrs(info.ID))
	if missing == 0 {
		return err
	}
	via := c.node.requestInvitation(ctx, info.ID, missing)
	if via == nil {
		return err
	}
	c.node.clearBackoff(info.ID)
	return c.Host.Connect(ctx, peer.AddrInfo{ID: info.ID, Addrs: []ma.Multiaddr{via}})
}

// connectedVersions returns the IP versions of this node's direct connections across the internet.
func (h *Host) connectedVersions() ipVersions {
	var remotes []ma.Multiaddr
	for _, c := range h.base.Network().Conns() {
		remotes = append(remotes, c.RemoteMultiaddr())
	}
	return publicVersions(remotes)
}

// missingVersion returns the IP version that a node with own lacks to dial a peer's addrs, or 0. Relay addresses count
// only if the peer has no public address, because a link may name a relay at which a reachable peer has no slot.
func missingVersion(own ipVersions, addrs []ma.Multiaddr) ipVersions {
	theirs := cmp.Or(publicVersions(addrs), versionsOf(filterAddrs(addrs, isPublic)...))
	if own == ipV6 && publicVersions(addrs) == ipV4|ipV6 { // many homes forward a port for IPv4, and block IPv6
		return ipV4
	}
	if own == 0 || own.overlaps(theirs) {
		return 0
	}
	return theirs
}

// requestInvitation asks connected relays with IP version v to invite a peer. It returns the peer's new relay address,
// or nil if no relay succeeded.
func (h *Host) requestInvitation(ctx context.Context, id peer.ID, v ipVersions) ma.Multiaddr {
	ctx, cancel := context.WithTimeout(network.WithNoDial(ctx, opInvite), inviteTimeout)
	defer cancel()
	relays := slices.DeleteFunc(h.relayCandidates(), func(r peer.AddrInfo) bool {
		return !slices.ContainsFunc(r.Addrs, v.matches)
	})
	rand.Shuffle(len(relays), func(i, j int) { relays[i], relays[j] = relays[j], relays[i] })
	for _, r := range relays[:min(len(relays), maxInviters)] {
		_, err := h.request(ctx, r.ID, opInvite, []byte(id))
		if err == nil {
			// The dial uses the open connection. With an address of version v, missingVersion keeps its answer.
			return circuitAddr(r.ID, filterAddrs(r.Addrs, v.matches)[0])
		}
		h.log.Debug("relay did not invite a peer", "relay", r.ID, "peer", id, "err", oneLine(err))
	}
	return nil
}

// circuitAddr returns the address that leads through a relay, which listens at a.
func circuitAddr(relay peer.ID, a ma.Multiaddr) ma.Multiaddr {
	return a.Encapsulate(ma.StringCast("/p2p/" + relay.String() + "/p2p-circuit"))
}

// handleInvite answers opInvite once the named peer has a slot at this relay.
func (h *Host) handleInvite(ctx context.Context, _ network.Conn, req []byte) ([]byte, error) {
	if h.relays.service.Load() == nil {
		return nil, ErrUnknownOp
	}
	id, err := peer.IDFromBytes(req)
	if err != nil {
		return nil, fmt.Errorf("%w: invalid peer ID", ErrBadRequest)
	}
	if err := h.invite(ctx, id); err != nil {
		h.log.Debug("cannot invite a peer to this relay", "peer", id, "err", oneLine(err))
		return nil, ErrNotFound
	}
	return nil, nil
}

func (h *Host) invite(ctx context.Context, id peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, inviteTimeout)
	defer cancel()
	if err := h.connectInvited(ctx, id); err != nil {
		return err
	}
	done := h.relays.slots.invite(id)
	defer done()
	_, err := h.request(network.WithNoDial(ctx, opReserve), id, opReserve, nil)
	return err
}

// connectInvited connects to a peer at its addresses in the DHT. It asks no other relay for an invitation.
func (h *Host) connectInvited(ctx context.Context, id peer.ID) error {
	if len(h.base.Network().ConnsToPeer(id)) > 0 {
		return nil
	}
	allowed := h.relays.inviteLookups.Allow()
	if !allowed {
		return ErrBusy
	}
	info, err := peerRouter{h}.FindPeer(ctx, id)
	if err != nil {
		return err
	}
	return h.base.Connect(allowRelay(ctx, opInvite), info)
}

// handleReserve answers opReserve. The slot is not renewed, because the next dialler can ask again.
func (h *Host) handleReserve(ctx context.Context, c network.Conn, _ []byte) ([]byte, error) {
	if _, err := client.Reserve(ctx, h.base, peer.AddrInfo{ID: c.RemotePeer()}); err != nil {
		h.log.Debug("cannot reserve a slot at an inviting relay", "relay", c.RemotePeer(), "err", oneLine(err))
		return nil, ErrNotFound
	}
	return nil, nil
}
