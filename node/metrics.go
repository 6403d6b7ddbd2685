package node

import (
	"net/http"

	"github.com/dockchains/dockchain/node/serve/metrics"
)

// metrics returns the handler of /metrics. The services that it reads must already be open.
func (n *Node) metrics() http.Handler {
	src := metrics.Sources{
		Now:           n.cfg.Now,
		Status:        n.statusForMetrics,
		News:          n.newsCounts,
		StorageFull:   n.isStorageFull,
		Mounts:        n.services.Starter.Mounts,
		Storage:       n.services.Collector.StorageStats,
		Limits:        n.services.Quotas.Limits,
		Quota:         n.services.Quotas.QuotaStats,
		NameChecks:    n.services.Names.Results,
		Timestamps:    n.services.Stamper.Results,
		Pulls:         n.services.Transfers.PullList.Outcomes,
		Savings:       n.services.Transfers.Savings.Totals,
		Mirror:        n.services.Puller.UpstreamStats,
		RateLimits:    n.rateLimits,
		Unreachable:   n.services.Tags.Unreachable,
		Notifications: n.notify.Stats,
		Journal:       n.journalStats,
	}
	if n.upstream != nil {
		src.Upstream = n.upstream.Stats
	}
	if n.services.Guests != nil {
		src.Guests = n.guestStats
	}
	if n.watcher != nil {
		src.Watcher = n.watcher.Stats
	}
	if n.forwarding != nil {
		src.JournalEndpoints = n.forwarding.Stats
	}
	if n.host != nil {
		src.Host = n.host.Stats
		src.Swarm = n.swarm.Stats
		src.Bandwidth = n.bandwidth.Status
		src.JournalCopies = n.journalCopyStats
		src.RefusedConns = n.secondaries.refusedConns
		src.RegistrySaved = n.registry.Saved
		src.ReusedBytes = n.services.Updater.ReusedBytes.Load
		src.IndexRequests = n.services.IndexServer.Requests
	}
	return metrics.NewHandler(n.cfg.Version, src)
}

func (n *Node) journalStats() metrics.JournalStats {
	return metrics.JournalStats{Size: n.journal.Size(), Cosigned: n.journal.CosignedSize(), Gaps: n.journal.Gaps()}
}

func (n *Node) journalCopyStats() metrics.JournalCopies {
	targets, held := n.services.StatusReader.JournalCopies(n.journal.Size())
	return metrics.JournalCopies{Targets: targets, Held: held}
}

func (n *Node) guestStats() metrics.GuestStats {
	bytes, _ := n.services.Guests.Sent()
	return metrics.GuestStats{Requests: n.services.Guests.Requests(), Bytes: bytes}
}
