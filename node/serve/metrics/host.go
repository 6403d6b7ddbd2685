package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/p2p"
)

func hostTable(read func() p2p.Stats) prometheus.Collector {
	return newTable(read,
		gauge("peers", "Peers connected.",
			func(s p2p.Stats) float64 { return float64(s.Peers) }),
		gauge("punched_peers", "Peers connected through NAT hole punching.",
			func(s p2p.Stats) float64 { return float64(s.Punched) }),
		gaugeVec("road_peers", "Peers connected, by transport.",
			labels{"road"}, func(s p2p.Stats, emit emitFunc) {
				for transport, t := range s.Roads {
					emit(float64(t.Peers), string(transport))
				}
			}),
		counterVec("road_bytes_total", "Bytes of BitTorrent streams between nodes, by transport.",
			labels{"road", "direction"}, func(s p2p.Stats, emit emitFunc) {
				for transport, t := range s.Roads {
					emit(float64(t.In), string(transport), "in")
					emit(float64(t.Out), string(transport), "out")
				}
			}),
		counter("dead_connections_total", "Connections closed because they stopped responding while in use.",
			func(s p2p.Stats) float64 { return float64(s.DeadConns) }),
		gauge("gossip_graylisted", "Peers whose gossip is ignored because of what they sent.",
			func(s p2p.Stats) float64 { return float64(s.Graylisted) }),
		counter("gossip_accepted_total", "Gossiped entries verified and passed on.",
			func(s p2p.Stats) float64 { return float64(s.GossipAccepted) }),
		counter("gossip_rejected_total", "Gossiped entries refused.",
			func(s p2p.Stats) float64 { return float64(s.GossipRejected) }),
		counter("evidence_accepted_total", "Gossiped proofs against authors that froze a log.",
			func(s p2p.Stats) float64 { return float64(s.EvidenceAccepted) }),
		counter("evidence_rejected_total", "Gossiped proofs against authors that were invalid.",
			func(s p2p.Stats) float64 { return float64(s.EvidenceRejected) }),
		counter("requests_served_total", "Direct requests answered.",
			func(s p2p.Stats) float64 { return float64(s.RequestsServed) }),
		counter("requests_refused_total", "Direct requests over a limit.",
			func(s p2p.Stats) float64 { return float64(s.RequestsRefused) }),
		counter("records_refused_total", "DHT records refused by the validator.",
			func(s p2p.Stats) float64 { return float64(s.RecordsRefused) }),
	)
}

func refusedConnsTable(read func() uint64) prometheus.Collector {
	return newTable(read,
		counter("strangers_refused_total", "Connections that the node's private networks refused.",
			func(n uint64) float64 { return float64(n) }),
	)
}
