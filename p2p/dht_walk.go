package p2p

import (
	"context"
	"slices"

	kbucket "github.com/libp2p/go-libp2p-kbucket"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/routing"
)

const (
	// replicas is how many nodes store a record: Kademlia's k.
	replicas = 20
	// closestMargin allows for peers in the routing table that have left, or store nothing.
	closestMargin = 10
)

// Walk looks key up as FindProviders does. It calls visit for the connected peers that are closest to key, for each
// node that answers on the way, and for each provider. It may name a peer more than once.
func (h *Host) Walk(ctx context.Context, key []byte, visit func(p peer.ID, isProvider bool)) {
	connected := kbucket.SortClosestPeers(h.base.Network().Peers(), positionOf(key))
	for _, p := range connected[:min(len(connected), replicas)] {
		visit(p, false)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, events := routing.RegisterForQueryEvents(ctx)
	for providers := h.FindProviders(ctx, key, 0); ; {
		select {
		case info, ok := <-providers:
			if ok {
				visit(info.ID, true)
				continue
			}
			providers = nil
			cancel() // closes events, after those that are queued
		case e, ok := <-events:
			if !ok {
				return
			}
			if e.Type == routing.PeerResponse {
				visit(e.ID, false)
			}
		}
	}
}

// IsClosest reports whether this node is among those that should store the records for key, as far as its routing
// table shows.
func (h *Host) IsClosest(key []byte) bool {
	position := positionOf(key)
	nearest := h.dht.RoutingTable().NearestPeers(position, replicas+closestMargin)
	return slices.Index(kbucket.SortClosestPeers(append(nearest, h.ID()), position), h.ID()) < replicas+closestMargin
}

// Nearest returns up to n peers of the routing table, the closest to key first.
func (h *Host) Nearest(key []byte, n int) []peer.ID {
	table := h.dht.RoutingTable()
	return table.NearestPeers(positionOf(key), min(n, table.Size()))
}

// positionOf returns the place of key's provider records in the Kademlia keyspace.
func positionOf(key []byte) kbucket.ID {
	c, _ := providerKey(key) // SHA-256 is always supported
	return kbucket.ConvertKey(string(c.Hash()))
}
