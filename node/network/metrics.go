package network

import (
	"net/http"

	"github.com/dockchains/dockchain/node/serve/metrics"
)

// Metrics returns the handler of /metrics.
func (n *Network) Metrics() http.Handler { return n.metrics }

func (n *Network) openMetrics() error {
	src := metrics.Sources{
		Now:           n.cfg.Now,
		Status:        n.statusWithProblems,
		News:          n.newsCounts,
		StorageFull:   n.isStorageFull,
		Mounts:        n.Starter.Mounts,
		Storage:       n.Collector.StorageStats,
		Limits:        n.Quotas.Limits,
		Quota:         n.Quotas.QuotaStats,
		NameChecks:    n.Names.Results,
		Timestamps:    n.Stamper.Results,
		Pulls:         n.Transfers.PullList.Outcomes,
		Savings:       n.Transfers.Savings.Totals,
		Mirror:        n.Puller.UpstreamStats,
		RateLimits:    n.rateLimits,
		Upstream:      n.Upstream.Stats,
		Unreachable:   n.Tags.Unreachable,
		Notifications: n.Notify.Stats,
		Journal:       n.journalStats,
	}
	if n.Guests != nil {
		src.Guests = n.guestStats
	}
	if n.watcher != nil {
		src.Watcher = n.watcher.Stats
	}
	if n.online {
		src.JournalEndpoints = n.forwarding.Stats
		src.Host = n.Host.Stats
		src.Swarm = n.swarm.Stats
		src.Bandwidth = n.bandwidth.Status
		src.JournalCopies = n.journalCopyStats
		src.RefusedConns = n.refusedConns
		src.RegistrySaved = n.Registry.Saved
		src.ReusedBytes = n.Updater.ReusedBytes.Load
		src.IndexRequests = n.IndexServer.Requests
	}
	n.metrics = metrics.NewHandler(n.cfg.Version, src)
	return nil
}

func (n *Network) journalStats() metrics.JournalStats {
	return metrics.JournalStats{Size: n.Journal.Size(), Cosigned: n.Journal.CosignedSize(), Gaps: n.Journal.Gaps()}
}

func (n *Network) journalCopyStats() metrics.JournalCopies {
	targets, held := n.StatusReader.JournalCopies(n.Journal.Size())
	return metrics.JournalCopies{Targets: targets, Held: held}
}

func (n *Network) guestStats() metrics.GuestStats {
	bytes, _ := n.Guests.Sent()
	return metrics.GuestStats{Requests: n.Guests.Requests(), Bytes: bytes}
}
