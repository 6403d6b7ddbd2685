package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/watch"
)

// JournalStats describes this machine's journal, its audit log of container and image events.
type JournalStats struct {
	Size     uint64 // entries ever written
	Cosigned uint64 // journal entries that a witness has cosigned; may exceed Size, which is sampled separately
	Gaps     int64  // times that events were missed since the node started
}

func journalTable(read func() JournalStats) prometheus.Collector {
	return newTable(read,
		gauge("journal_entries", "Entries ever written to the journal.",
			func(s JournalStats) float64 { return float64(s.Size) }),
		gauge("journal_entries_not_cosigned", "Journal entries that no witness has cosigned yet.",
			func(s JournalStats) float64 { return float64(s.Size - min(s.Size, s.Cosigned)) }),
		counter("journal_gaps_total", "Times since the start that events were missed.",
			func(s JournalStats) float64 { return float64(s.Gaps) }),
	)
}

// JournalCopies describes the replication of journals between nodes.
type JournalCopies struct {
	Targets []api.JournalCopiedTo // nodes that copy this machine's journal
	Held    []api.JournalCopy     // this node's copies of other journals
}

func journalCopiesTable(read func() JournalCopies) prometheus.Collector {
	return newTable(read,
		gaugeVec("journal_copy_silent", "1: a machine whose journal is copied here is silent.",
			labels{"author"}, func(s JournalCopies, emit emitFunc) {
				for _, c := range s.Held {
					emit(oneIf(c.Silent), c.Author)
				}
			}),
		gaugeVec("journal_copy_wrong", "1: the journal on its machine no longer matches the copy here.",
			labels{"author"}, func(s JournalCopies, emit emitFunc) {
				for _, c := range s.Held {
					emit(oneIf(c.Wrong != ""), c.Author)
				}
			}),
		gaugeVec("journal_copied_behind", "Entries of this machine's journal that a node has not copied yet.",
			labels{"peer"}, func(s JournalCopies, emit emitFunc) {
				for _, t := range s.Targets {
					emit(float64(t.Behind), t.Peer)
				}
			}),
	)
}

func journalEndpointsTable(read func() []forward.Stats, now func() time.Time) prometheus.Collector {
	return newTable(read,
		gaugeVec("journal_endpoint_behind", "Entries of the journal that an endpoint does not have yet.",
			labels{"endpoint"}, func(endpoints []forward.Stats, emit emitFunc) {
				for _, e := range endpoints {
					emit(float64(e.Behind), e.Name)
				}
			}),
		gaugeVec("journal_endpoint_behind_seconds", "Age of the oldest entry that an endpoint lacks; 0 if none.",
			labels{"endpoint"}, func(endpoints []forward.Stats, emit emitFunc) {
				for _, e := range endpoints {
					var age time.Duration
					if !e.Oldest.IsZero() {
						age = max(0, now().Sub(e.Oldest))
					}
					emit(age.Seconds(), e.Name)
				}
			}),
		gaugeVec("journal_endpoint_status", "HTTP status of an endpoint's last response; 0 if there was none.",
			labels{"endpoint"}, func(endpoints []forward.Stats, emit emitFunc) {
				for _, e := range endpoints {
					emit(float64(e.LastStatus), e.Name)
				}
			}),
		counterVec("journal_endpoint_entries_total",
			"Entries delivered to an endpoint, delivered entries that it refused, and failed attempts.",
			labels{"endpoint", "event"}, func(endpoints []forward.Stats, emit emitFunc) {
				for _, e := range endpoints {
					emit(float64(e.Delivered), e.Name, "delivered")
					emit(float64(e.Refused), e.Name, "refused")
					emit(float64(e.Failures), e.Name, "failure")
				}
			}),
	)
}

func watcherTable(read func() watch.Stats) prometheus.Collector {
	return newTable(read,
		counterVec("watch_events_total",
			"Events of the Docker Engine: kept in the journal, ignored, malformed; and gaps, about which nothing "+
				"is known.",
			labels{"event"}, func(s watch.Stats, emit emitFunc) {
				emit(float64(s.Kept), "kept")
				emit(float64(s.Passed), "passed")
				emit(float64(s.Malformed), "malformed")
				emit(float64(s.Gaps), "gap")
			}),
		gauge("watch_connected", "1 while the node receives the Docker Engine's events.",
			func(s watch.Stats) float64 { return oneIf(s.Listening) }),
	)
}
