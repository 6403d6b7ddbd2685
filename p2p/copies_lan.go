package p2p

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/multiformats/go-multihash"

	"github.com/dockchains/dockchain/p2p/mdns"
)

// On a LAN, copies of a node find each other without a third node. Each advertises an mDNS service named after the
// shared peer ID, under a per-process alias. Because libp2p cannot dial its own ID, a temporary host sends the
// "instance" request.

// maxLANCopies limits how many LAN nodes that run with this node's key are tracked and polled.
const maxLANCopies = 8

// copyService returns the mDNS service through which nodes with the same peer ID find each other.
func (h *Host) copyService(ctx context.Context) mdns.Service {
	id := h.copies.alias()
	return mdns.Service{
		Name: mdnsName(h.cfg.Network + " " + h.ID().String()), Instance: mdnsInstance(id),
		Text: func(at []netip.Addr) []string { return h.mdnsText(id, at) },
		Found: func(text []string) {
			if info, ok := parseNeighbour(text); ok && info.ID != id {
				go lanCopyFinder{ctx, h}.HandlePeerFound(info)
			}
		},
	}
}

type lanCopyFinder struct {
	ctx  context.Context
	host *Host
}

// HandlePeerFound checks whether a newly discovered LAN node runs with this node's key. It is called for every mDNS
// response.
func (n lanCopyFinder) HandlePeerFound(info peer.AddrInfo) {
	c := n.host.copies
	c.mu.Lock()
	if _, known := c.lan[info.ID]; known || len(c.lan) >= maxLANCopies {
		c.mu.Unlock()
		return
	}
	c.lan[info.ID] = info
	c.mu.Unlock()
	n.host.checkLANCopy(n.ctx, info)
}

// checkCopyAt checks whether bootstrap addresses with this node's peer ID lead to a copy. The two may have neither
// mDNS nor a common peer.
func (h *Host) checkCopyAt(ctx context.Context, addrs []ma.Multiaddr) {
	own, _ := h.base.Network().InterfaceListenAddresses() // without them, the node also asks itself
	for _, a := range addrs {
		alias, err := multihash.Sum(a.Bytes(), multihash.SHA2_256, -1)
		if _, isSelf := h.copies.selfAddrs.Get(a.String()); err == nil && !isSelf && !ma.Contains(own, a) {
			lanCopyFinder{ctx, h}.HandlePeerFound(peer.AddrInfo{ID: peer.ID(alias), Addrs: []ma.Multiaddr{a}})
		}
	}
}

// pollLANCopies rechecks the nodes on the LAN that are known to run with this node's key, and forgets those that do
// not respond.
func (h *Host) pollLANCopies(ctx context.Context) {
	h.copies.mu.Lock()
	near := slices.Collect(maps.Values(h.copies.lan))
	h.copies.mu.Unlock()
	var wg sync.WaitGroup
	for _, info := range near { // concurrently, or a node that has gone would use up the others' time
		wg.Go(func() { h.checkLANCopy(ctx, info) })
	}
	wg.Wait()
}

func (h *Host) checkLANCopy(ctx context.Context, info peer.AddrInfo) {
	ctx, cancel := context.WithTimeout(ctx, copiesTimeout)
	defer cancel()
	start, nonce := time.Now(), newChallenge()
	observations, err := h.queryLANInstance(ctx, info, nonce)
	if err == nil {
		err = h.verifyCopies(Copy{By: info.ID, Near: true}, nonce, observations)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return // the caller gave up, which says nothing about the node
	}
	if err != nil {
		h.log.Debug("neighbour with this node's peer id does not answer", "err", err)
		h.copies.mu.Lock()
		delete(h.copies.lan, info.ID)
		h.copies.mu.Unlock()
	}
	h.copies.forget(info.ID, start)
}

// queryLANInstance asks a LAN node that seems to run with this node's key to prove it, by signing nonce and its
// per-process ID. It tries the addresses one at a time, because some, such as loopback, lead to this node itself.
func (h *Host) queryLANInstance(ctx context.Context, info peer.AddrInfo, nonce challenge) ([]observation, error) {
	tcp := newTCPTransport(h.cfg.Sockets, nil, func(ipVersions) bool { return true }, nil)
	asker, err := libp2p.New(libp2p.NoListenAddrs, libp2p.DisableRelay(), libp2p.DisableMetrics(), libp2p.Transport(tcp))
	if err != nil {
		return nil, err
	}
	defer asker.Close()
	addrs := filterAddrs(info.Addrs, func(a ma.Multiaddr) bool { return transportOf(a) == RoadTCP })
	for _, addr := range addrs[:min(len(addrs), maxPeerRecordAddrs)] {
		asker.Peerstore().ClearAddrs(h.ID())
		if err := asker.Connect(ctx, peer.AddrInfo{ID: h.ID(), Addrs: []ma.Multiaddr{addr}}); err != nil {
			h.log.Debug("neighbour with this node's peer id not reached", "addr", addr, "err", oneLine(err))
			continue
		}
		for _, c := range asker.Network().ConnsToPeer(h.ID()) {
			found := h.queryInstance(ctx, c, nonce[:])
			if found == nil {
				continue
			}
			if found.instance != h.copies.instance {
				return []observation{*found}, nil
			}
			h.copies.selfAddrs.Set(addr.String(), true)
		}
		if err := asker.Network().ClosePeer(h.ID()); err != nil {
			return nil, err
		}
	}
	return nil, ErrNotFound
}
