// Package metrics serves a node's metrics to Prometheus.
//
// Services keep their own counters and do not depend on Prometheus. Each scrape takes one snapshot from every
// function in [Sources], and a table turns that snapshot into samples. To add a metric, add a row to its table:
//
//	gauge("peers", "Peers connected.",
//		func(s p2p.Stats) float64 { return float64(s.Peers) }),
//
// Dashboards and alerts depend on the names, types and labels, so these must not change.
// testdata/metrics.txt lists them all.
package metrics

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/audit/watch"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/serve/notify"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Sources are the functions that a scrape reads. Each is called once per scrape, and must be safe for concurrent use.
type Sources struct {
	// Now is the clock. If nil, time.Now is used.
	Now func() time.Time

	// Every node has these sources. They must not be nil.
	Status        func(context.Context) (api.Status, error)
	News          func(context.Context) (*api.NewsCounts, error)
	Mounts        func(context.Context) (api.MountsStatus, error)
	Storage       func() retention.StorageFigures
	StorageFull   func() bool
	Limits        func() api.LimitStatus
	Quota         func() quota.Stats
	NameChecks    func() map[string]uint64 // counts checks of who owns a claimed name, by result
	Timestamps    func() map[timestamps.Result]int64
	Pulls         func() transfers.PullOutcomes
	Savings       func() map[string]api.PullFigures // returns the pull statistics for each registry
	Mirror        func() mirror.UpstreamStats
	RateLimits    func() []api.RateLimit
	Unreachable   func() []api.UnreachableRegistry
	Notifications func() notify.Stats
	Journal       func() JournalStats

	// Each of these is nil if its feature is off, which omits its metrics.
	Upstream         func() upstream.Stats
	Guests           func() GuestStats
	Watcher          func() watch.Stats
	JournalEndpoints func() []forward.Stats

	// These are nil if the node is offline, which omits their metrics.
	Host          func() p2p.Stats
	Swarm         func() swarmdefs.Stats
	Bandwidth     func() api.LimitsStatus
	JournalCopies func() JournalCopies
	RefusedConns  func() uint64 // connections that private networks refused
	RegistrySaved func() int64  // bytes saved by compressing blobs for clients
	ReusedBytes   func() int64  // layer bytes copied from stored layers instead of being downloaded
	IndexRequests func() map[string]uint64
}

// NewHandler returns a handler that serves the metrics of src, the Go runtime and the process.
// The program's version becomes a label of dockchain_build_info.
func NewHandler(version string, src Sources) http.Handler {
	if src.Now == nil {
		src.Now = time.Now
	}
	reg := prometheus.NewRegistry()
	reg.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		buildTable(version),
		statusTable(src.Status),
		newsTable(src.News),
		mountsTable(src.Mounts),
		storageTable(src.Storage),
		storageFullTable(src.StorageFull),
		limitsTable(src.Limits),
		quotaTable(src.Quota),
		nameChecksTable(src.NameChecks),
		timestampsTable(src.Timestamps),
		pullsTable(src.Pulls),
		savingsTable(src.Savings),
		mirrorTable(src.Mirror),
		rateLimitsTable(src.RateLimits),
		unreachableTable(src.Unreachable),
		notificationsTable(src.Notifications),
		journalTable(src.Journal),
		upstreamTable(src.Upstream),
		guestsTable(src.Guests),
		watcherTable(src.Watcher),
		journalEndpointsTable(src.JournalEndpoints, src.Now),
		hostTable(src.Host),
		swarmTable(src.Swarm),
		bandwidthTable(src.Bandwidth),
		journalCopiesTable(src.JournalCopies),
		refusedConnsTable(src.RefusedConns),
		registrySavedTable(src.RegistrySaved),
		reusedBytesTable(src.ReusedBytes),
		indexRequestsTable(src.IndexRequests),
	)
	return promhttp.HandlerFor(reg, promhttp.HandlerOpts{})
}
