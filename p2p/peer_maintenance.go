package p2p

import (
	"context"
	"slices"
	"sync"
	"time"

	kbucket "github.com/libp2p/go-libp2p-kbucket"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
)

// maintenanceInterval is how often the node reviews its connections. A peer that was not used for a whole interval is
// idle. libp2p keeps a lost peer's addresses for 15 minutes, so such a peer is redialled about three times.
const maintenanceInterval = 5 * time.Minute

// maintainPeers applies planPeers periodically until ctx is done.
func (h *Host) maintainPeers(ctx context.Context) error {
	for retry.Sleep(ctx, retry.Jitter(maintenanceInterval, 0.8, 1)) {
		h.reviewPeers(ctx)
	}
	return ctx.Err()
}

func (h *Host) reviewPeers(ctx context.Context) {
	h.repairTable()
	h.promoteVisitors()
	dial, drop := planPeers(h.peerStates(h.used.take()))
	for _, id := range drop {
		h.log.Debug("closing an idle connection", "peer", id)
		if err := h.Disconnect(id); err != nil {
			h.log.Debug("idle connection not closed cleanly", "peer", id, "err", err)
		}
	}
	free := max(0, h.cfg.HighWater-len(h.base.Network().Conns()))
	var g errgroup.Group
	g.SetLimit(maxDials)
	for _, id := range dial[:min(len(dial), free)] {
		g.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			return h.base.Connect(ctx, peer.AddrInfo{ID: id})
		})
	}
	if err := g.Wait(); err != nil {
		h.log.Debug("cannot redial a DHT peer", "err", oneLine(err))
	}
}

// peerStates describes the connected peers and those in the routing table, nearest first.
func (h *Host) peerStates(used map[peer.ID]bool) []peerState {
	self := kbucket.ConvertPeerID(h.ID())
	table := h.dht.RoutingTable().ListPeers()
	ids := slices.Concat(table, h.base.Network().Peers())
	var states []peerState
	for _, id := range slices.Compact(kbucket.SortClosestPeers(ids, self)) {
		conns := h.base.Network().ConnsToPeer(id)
		states = append(states, peerState{
			id:      id,
			link:    linkOf(conns),
			inTable: slices.Contains(table, id),
			bucket:  kbucket.CommonPrefixLen(self, kbucket.ConvertPeerID(id)),
			needed:  used[id] || h.IsNear(id) || h.hasRole(id) || slices.ContainsFunc(conns, h.isBusy),
		})
	}
	return states
}

func linkOf(conns []network.Conn) linkState {
	switch {
	case len(conns) == 0:
		return linkNone
	case slices.ContainsFunc(conns, func(c network.Conn) bool { return c.Stat().Direction == network.DirInbound }):
		return linkInbound
	}
	return linkOutbound
}

// hasRole reports whether a peer is a member of this node's private network, site or gossip mesh, a bootstrap peer,
// or at either end of a relay reservation. libp2p shows its roles only as tags of the connection manager.
func (h *Host) hasRole(id peer.ID) bool {
	tags := h.base.ConnManager()
	if info := tags.GetTagInfo(id); info != nil && (info.Tags[favouredTag] > 0 || info.Tags["relay-reservation"] > 0) {
		return true
	}
	return h.cfg.Members != nil || h.IsNamed(id) ||
		tags.IsProtected(id, "autorelay") ||
		tags.IsProtected(id, "pubsub:"+h.gossip.topic.String()) ||
		tags.IsProtected(id, "pubsub:"+h.gossip.evidence.topic.String())
}

// isBusy reports whether c has a stream other than those of gossip and the DHT, which stay open while idle.
func (h *Host) isBusy(c network.Conn) bool {
	return slices.ContainsFunc(c.GetStreams(), func(s network.Stream) bool {
		return s.Protocol() != h.kadProto && !slices.Contains(pubsub.GossipSubDefaultProtocols, s.Protocol())
	})
}

// maxUsedPeers bounds usedPeers against a flood of new peer IDs.
const maxUsedPeers = 4096

// usedPeers collects the peers with which a request or a raw stream has started, in either direction.
type usedPeers struct {
	mu  sync.Mutex
	ids map[peer.ID]bool
}

func (u *usedPeers) add(id peer.ID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ids == nil {
		u.ids = map[peer.ID]bool{}
	}
	if len(u.ids) < maxUsedPeers {
		u.ids[id] = true
	}
}

// take returns the peers that were added since the last call.
func (u *usedPeers) take() map[peer.ID]bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	ids := u.ids
	u.ids = nil
	return ids
}
