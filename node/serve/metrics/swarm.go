package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func swarmTable(read func() swarmdefs.Stats) prometheus.Collector {
	return newTable(read,
		counterVec("traffic_bytes_total",
			"Bytes to and from peers, including protocol overhead: of torrents, and of direct requests.",
			labels{"direction", "class", "kind"}, func(s swarmdefs.Stats, emit emitFunc) {
				for _, t := range s.Traffic {
					class := t.Class.String()
					emit(float64(t.TorrentUp), "up", class, "torrent")
					emit(float64(t.TorrentDown), "down", class, "torrent")
					emit(float64(t.RequestUp), "up", class, "request")
					emit(float64(t.RequestDown), "down", class, "request")
				}
			}),
		gaugeVec("swarm_connections", "BitTorrent connections, including those inside libp2p.",
			labels{"class"}, func(s swarmdefs.Stats, emit emitFunc) {
				for _, t := range s.Traffic {
					emit(float64(t.Conns), t.Class.String())
				}
			}),
		gaugeVec("swarm_torrents", "Torrents that are loaded, and those with connected peers.",
			labels{"state"}, func(s swarmdefs.Stats, emit emitFunc) {
				emit(float64(s.Loaded), "loaded")
				emit(float64(s.Active), "active")
			}),
		counter("swarm_dial_failures_total", "Connections to peers that could not be made.",
			func(s swarmdefs.Stats) float64 { return float64(s.Unreachable) }),
		counter("swarm_banned_total", "Peers that were banned, once for each torrent for which they sent wrong data.",
			func(s swarmdefs.Stats) float64 { return float64(s.Banned) }),
		counter("swarm_refused_total", "Connections of peers refused because the budget was used up.",
			func(s swarmdefs.Stats) float64 { return float64(s.Refused) }),
		counter("swarm_sent_bytes_total", "Bytes of pieces sent to peers.",
			func(s swarmdefs.Stats) float64 { return float64(s.Sent) }),
		counter("swarm_received_bytes_total", "Bytes of pieces received from peers.",
			func(s swarmdefs.Stats) float64 { return float64(s.Received) }),
		counter("swarm_wasted_bytes_total", "Bytes of received pieces that were duplicates or not requested.",
			func(s swarmdefs.Stats) float64 { return float64(s.Wasted) }),
		counter("swarm_saved_bytes_total", "Bytes saved by compression between nodes, in both directions.",
			func(s swarmdefs.Stats) float64 { return float64(s.Saved()) }),
	)
}

func bandwidthTable(read func() api.LimitsStatus) prometheus.Collector {
	return newTable(read,
		gaugeVec("traffic_limit_bytes", "Current limits, in bytes per second; 0: no limit.",
			labels{"direction", "class"}, func(s api.LimitsStatus, emit emitFunc) {
				emit(float64(s.Rates.Upload), "up", "all")
				emit(float64(s.Rates.Download), "down", "all")
				for _, c := range s.Classes {
					emit(float64(c.Rates.Upload), "up", c.Name)
					emit(float64(c.Rates.Download), "down", c.Name)
				}
			}),
		gaugeVec("swarm_budget", "Limits on connections, peers and request memory.",
			labels{"of"}, func(s api.LimitsStatus, emit emitFunc) {
				emit(float64(s.Budget.Connections), "connections")
				emit(float64(s.Budget.ConnectionsPerTorrent), "connections_per_torrent")
				emit(float64(s.Budget.Peers), "peers")
				emit(float64(s.Budget.RequestMemory), "request_memory_bytes")
			}),
		gauge("swarm_paused", "1 while traffic with peers is paused.",
			func(s api.LimitsStatus) float64 { return oneIf(s.Paused) }),
	)
}
