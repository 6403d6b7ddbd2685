package p2p

import "sync/atomic"

// Stats holds a host's current gauges and its counters since New.
type Stats struct {
	Peers   int // number of connected peers
	Members int // connected peers that belong to this network
	Table   int // peers in the DHT routing table now
	// Listeners is the number of connected peers subscribed to gossip. While it is 0, published messages reach nobody.
	Listeners int
	Planned   int // DHT records that this node currently republishes
	// Graylisted is the number of peers whose gossip is ignored because of a low score. It is sampled every second and
	// may include disconnected peers.
	Graylisted int

	GossipPublished, GossipAccepted, GossipIgnored, GossipRejected uint64

	// Counts of gossip messages that carry proof of an author's misbehaviour.
	EvidencePublished, EvidenceAccepted, EvidenceIgnored, EvidenceRejected uint64

	RequestsServed  uint64 // requests answered with a result or an application error
	RequestsRefused uint64 // requests rejected because they exceeded a limit
	RequestsBroken  uint64 // incoming requests that were malformed, too slow or cut off
	RequestsSent    uint64
	RequestsFailed  uint64 // outgoing requests that returned no result

	StreamsAccepted, StreamsDialled uint64
	// DeadConns counts connections that were closed because they fell silent during a request or transfer.
	DeadConns uint64
	// Roads holds the statistics of each transport.
	Roads map[Road]RoadStats
	// Punched is the number of peers currently connected by NAT hole punching.
	Punched int
	// Reach says whether peers on the internet can dial this node. It is ReachAuto while that is unknown.
	Reach Reach
	// Relaying is true while this node offers to relay for others.
	Relaying bool

	Announced, AnnounceFailed uint64 // successful and failed announcements of DHT records
	RecordsRefused            uint64 // DHT records that failed validation
	StrangersRefused          uint64 // connections refused for lack of membership
}

// RoadStats holds the statistics of one transport.
type RoadStats struct {
	Peers   int    // peers whose best connection uses this transport
	In, Out uint64 // bytes received and sent on raw (BitTorrent) streams
}

// transportCounters count the bytes that raw (BitTorrent) streams received and sent over one transport.
type transportCounters struct{ in, out atomic.Uint64 }

type gossipCounters struct{ published, accepted, ignored, rejected atomic.Uint64 }

type counters struct {
	served, refused, broken, sent, failed atomic.Uint64
	accepted, dialled, deadConns          atomic.Uint64
	tcp, quic, relay                      transportCounters
	announced, announceFailed, badRecords atomic.Uint64
}

func (c *counters) forTransport(r Road) *transportCounters {
	switch r {
	case RoadTCP:
		return &c.tcp
	case RoadQUIC:
		return &c.quic
	default:
		return &c.relay
	}
}

func (h *Host) transportStats() (roads map[Road]RoadStats, punched int) {
	roads = map[Road]RoadStats{}
	for _, r := range Roads() {
		c := h.stats.forTransport(r)
		roads[r] = RoadStats{In: c.in.Load(), Out: c.out.Load()}
	}
	for _, id := range h.base.Network().Peers() {
		c := bestConn(h.base.Network().ConnsToPeer(id))
		if c == nil {
			continue // gone in the meantime
		}
		road := transportOf(c.RemoteMultiaddr())
		s := roads[road]
		s.Peers++
		roads[road] = s
		if h.isPunched(c) {
			punched++
		}
	}
	return roads, punched
}

// Stats returns a snapshot of the host's statistics.
func (h *Host) Stats() Stats {
	g, e, c := &h.gossip.stats, &h.gossip.evidence.stats, &h.stats
	roads, punched := h.transportStats()
	var strangers uint64
	if h.bans.auth != nil {
		strangers = h.bans.auth.refused.Load()
	}
	return Stats{
		Peers: len(h.base.Network().Peers()), Members: h.memberCount(),
		Table: h.dht.RoutingTable().Size(), Listeners: len(h.gossip.topic.ListPeers()), Planned: h.announcements.len(),
		Graylisted:      int(h.gossip.graylisted.Load()),
		GossipPublished: g.published.Load(), GossipAccepted: g.accepted.Load(),
		GossipIgnored: g.ignored.Load(), GossipRejected: g.rejected.Load(),
		EvidencePublished: e.published.Load(), EvidenceAccepted: e.accepted.Load(),
		EvidenceIgnored: e.ignored.Load(), EvidenceRejected: e.rejected.Load(),
		RequestsServed: c.served.Load(), RequestsRefused: c.refused.Load(), RequestsBroken: c.broken.Load(),
		RequestsSent: c.sent.Load(), RequestsFailed: c.failed.Load(),
		StreamsAccepted: c.accepted.Load(), StreamsDialled: c.dialled.Load(),
		DeadConns: c.deadConns.Load(), Roads: roads, Punched: punched,
		Announced: c.announced.Load(), AnnounceFailed: c.announceFailed.Load(), RecordsRefused: c.badRecords.Load(),
		StrangersRefused: strangers,
		Reach:            h.policy.reach.status(),
		Relaying:         h.relays.service.Load() != nil,
	}
}
