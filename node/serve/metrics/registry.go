package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/serve/notify"
)

func registrySavedTable(read func() int64) prometheus.Collector {
	return newTable(read,
		counter("registry_saved_bytes_total", "Bytes saved by sending compressed blobs to clients.",
			func(n int64) float64 { return float64(n) }),
	)
}

// GuestStats counts what the node's public, read-only registry has served.
type GuestStats struct {
	Requests map[int]int64 // number of requests, by HTTP status
	Bytes    int64
}

func guestsTable(read func() GuestStats) prometheus.Collector {
	return newTable(read,
		counterVec("guests_requests_total", "Requests of guests, by the HTTP status of the answer.",
			labels{"code"}, func(s GuestStats, emit emitFunc) {
				for status, n := range s.Requests {
					emit(float64(n), strconv.Itoa(status))
				}
			}),
		counter("guests_bytes_total", "Bytes sent to guests.",
			func(s GuestStats) float64 { return float64(s.Bytes) }),
	)
}

func notificationsTable(read func() notify.Stats) prometheus.Collector {
	return newTable(read,
		counterVec("events_total",
			"Events of registries: received, duplicate, odd (set aside), own, dropped for lack of "+
				"room, failed.",
			labels{"event"}, func(s notify.Stats, emit emitFunc) {
				emit(float64(s.Received), "received")
				emit(float64(s.Duplicates), "duplicate")
				emit(float64(s.Odd), "odd")
				emit(float64(s.Own), "own")
				emit(float64(s.Dropped), "dropped")
				emit(float64(s.Failed), "failed")
			}),
		gaugeVec("notifications_pending", "Events that wait for an endpoint.",
			labels{"endpoint"}, func(s notify.Stats, emit emitFunc) {
				for _, e := range s.Endpoints {
					emit(float64(e.Pending), e.Name)
				}
			}),
		gaugeVec("notifications_status", "HTTP status of an endpoint's last response; 0 if there was none.",
			labels{"endpoint"}, func(s notify.Stats, emit emitFunc) {
				for _, e := range s.Endpoints {
					emit(float64(e.LastStatus), e.Name)
				}
			}),
		counterVec("notifications_events_total",
			"Events for an endpoint: delivered, dropped from a full queue, or abandoned; and failed attempts.",
			labels{"endpoint", "event"}, func(s notify.Stats, emit emitFunc) {
				for _, e := range s.Endpoints {
					emit(float64(e.Delivered), e.Name, "delivered")
					emit(float64(e.Failures), e.Name, "failure")
					emit(float64(e.Dropped), e.Name, "dropped")
					emit(float64(e.Dead), e.Name, "dead")
				}
			}),
	)
}
