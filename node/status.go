package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/store"
)

// backend is the exchange, with what only the node knows added to its status.
type backend struct {
	*exchange.Exchange
	node *Node
}

func (b backend) Status(ctx context.Context) (views.Status, error) {
	s, err := b.Exchange.Status(ctx)
	s.Version, s.Network, s.Home, s.Addresses = b.node.cfg.Version, b.node.cfg.Network, b.node.cfg.Home, b.node.Addresses()
	if err == nil {
		s.Revoked, err = b.node.services.Collector.Revoked(ctx)
	}
	if s.FurtherNetworks = b.node.secondaries.names(); b.node.members != nil {
		private := b.node.networkStatus()
		s.Private = &private
	}
	s.Timestamps, s.MissingKeys = b.node.services.Stamper.Status(), b.node.services.Sealer.Problems()
	s.RateLimits = b.node.rateLimits()
	if err == nil {
		s.News, err = b.node.services.News.Counts(ctx)
	}
	if err == nil {
		s.Talk, err = b.node.services.Talk.Unread()
	}
	s.ChangedNames, s.Guests = b.node.services.Names.Changed(), b.node.services.Guests.Status()
	s.JournalEndpoints = b.node.journalEndpoints()
	s.JournalCopiedTo, s.JournalCopies = b.JournalsCopied(b.node.journal.Size())
	if s.Storage != nil {
		s.Storage.Fault = b.node.disk.Fault(b.node.cfg.Home)
	}
	if b.node.host != nil {
		s.Joined = string(b.node.host.CameBy())
		s.Saved = b.node.swarm.Stats().Saved() + b.node.registry.Saved()
		s.Found = b.node.exchange.Found()
	}
	return s, err
}

// Show adds where a release was built from, and the number of its threads.
func (b backend) Show(ctx context.Context, target string) (authorlog.Shown, error) {
	s, err := b.Exchange.Show(ctx, target)
	if err == nil {
		b.node.services.Comparer.Describe(ctx, &s)
		b.countTalk(&s.Found)
	}
	return s, err
}

// Publish has the registry show what is released under a name that was deleted there.
func (b backend) Publish(ctx context.Context, req images.PublishRequest, report func(transfers.Progress)) (images.Published, error) {
	got, err := b.Exchange.Publish(ctx, req, report)
	if err != nil {
		return got, err
	}
	name, _ := strings.CutPrefix(got.Ref, authorlog.SelfAuthor+"/")
	if err := b.node.registry.Released(name, digest.Digest(got.Digest)); err != nil {
		b.node.log.Warn("a released image stays deleted in the registry", "ref", got.Ref, "err", err)
	}
	if repo, tag, ok := strings.Cut(name, ":"); ok && got.Proposal == "" {
		got.Guests = b.node.services.Guests.Links(repo, tag)
	}
	return got, nil
}

// RecoverKeys has this node take another peer id at its next start where copies of its data
// directory are left behind: as long as they share one, peers hear only one of them.
func (b backend) RecoverKeys(ctx context.Context, req authorlog.RecoverRequest) (authorlog.Recovered, error) {
	got, err := b.Exchange.RecoverKeys(ctx, req)
	if err != nil || !req.Alone {
		return got, err
	}
	return got, b.takeOtherID()
}

// RotateKeys does the same where such a copy is left behind.
func (b backend) RotateKeys(ctx context.Context) (authorlog.AuthorStatus, error) {
	copied := b.node.host != nil && len(b.node.host.Copies()) > 0
	got, err := b.Exchange.RotateKeys(ctx)
	if err != nil || !copied {
		return got, err
	}
	return got, b.takeOtherID()
}

func (b backend) takeOtherID() error {
	if err := os.Remove(b.node.cfg.peerKey()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the keys were changed, but copies of this node keep its peer id: %w", err)
	}
	return nil
}

// rememberPeer keeps the addresses of a peer that was reached, to join by after
// a restart.
func (n *Node) rememberPeer(id peer.ID, addrs []string) {
	if err := n.store.SavePeers(store.Peer{ID: id.String(), Addrs: addrs, Seen: time.Now()}); err != nil {
		n.log.Warn("cannot save a peer", "peer", id, "err", err)
	}
}

// readinessChecks are the conditions of readiness.
func (n *Node) readinessChecks() []api.Check {
	return []api.Check{
		{Name: "data", Run: func(context.Context) error {
			_, err := os.Stat(n.cfg.Home)
			return err
		}},
		{Name: "peers", Warning: true, Run: func(context.Context) error {
			if n.host == nil || len(n.host.Peers()) == 0 {
				return errors.New("no peer is connected")
			}
			return nil
		}},
		{Name: "trust", Warning: true, Run: func(context.Context) error { return n.exchange.TrustBroken() }},
	}
}

// metrics is the Prometheus exposition of this node.
func (n *Node) metrics() http.Handler {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	gauge := func(name, help string, value func() float64) {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "dockchain", Name: name, Help: help}, value))
	}
	counter := func(name, help string, value func() float64) {
		reg.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: "dockchain", Name: name, Help: help}, value))
	}
	status := func(f func(views.Status) float64) func() float64 {
		return func() float64 {
			s, err := n.exchange.Status(context.Background())
			if err != nil {
				return 0
			}
			return f(s)
		}
	}
	reg.MustRegister(guestMetrics{n.services.Guests}, timestampMetrics{n.services.Stamper})
	gauge("images", "Images held and seeded.", status(func(s views.Status) float64 { return float64(s.Images) }))
	gauge("blob_bytes", "Bytes in the blob store.", status(func(s views.Status) float64 { return float64(s.Bytes) }))
	gauge("ledger_authors", "Authors whose logs are known.", status(func(s views.Status) float64 { return float64(s.Authors) }))
	gauge("ledger_entries", "Ledger entries known.", status(func(s views.Status) float64 { return float64(s.Entries) }))
	gauge("transfers", "Fetches under way.", status(func(s views.Status) float64 { return float64(len(s.Transfers)) }))
	counter("upstream_bytes_total", "Bytes from third-party registries.", func() float64 { return float64(n.exchange.UpstreamStats().Bytes) })
	counter("upstream_stale_total", "Old answers that were used because the registry did not answer.", func() float64 { return float64(n.exchange.UpstreamStats().Stale) })
	if n.upstream != nil {
		counter("upstream_requests_total", "Requests to third-party registries.", func() float64 { return float64(n.upstream.Stats().Requests) })
		counter("upstream_transfers_total", "Blobs, or parts of them, requested from third-party registries.", func() float64 { return float64(n.upstream.Stats().Transfers) })
		counter("upstream_rate_limited_total", "Times that a third-party registry asked for fewer requests.", func() float64 { return float64(n.upstream.Stats().RateLimited) })
	}
	reg.MustRegister(limitMetrics{n.exchange.Limits, n.exchange.QuotaStats})
	reg.MustRegister(notifyMetrics{n.notify.Stats})
	reg.MustRegister(journalMetrics{n.journal})
	if n.watcher != nil {
		reg.MustRegister(watchMetrics{n.watcher.Stats})
	}
	reg.MustRegister(storageMetrics{n.exchange.StorageFigures})
	svc := n.services
	reg.MustRegister(pullMetrics{n.cfg.Version, svc.Transfers.PullList.Outcomes, n.rateLimits, svc.Tags.Unreachable})
	reg.MustRegister(newsMetrics{n.services.News}, mountMetrics{n.services.Starter}, claimMetrics{n.services.Names})
	reg.MustRegister(savingsMetrics{n.exchange.SavingsSince})
	n.registerForwardMetrics(reg)
	if n.host == nil {
		return promhttp.HandlerFor(reg, promhttp.HandlerOpts{})
	}
	counter("strangers_refused_total", "Connections that the node's private networks refused.", func() float64 { return float64(n.secondaries.refusedConns()) })
	reg.MustRegister(copyMetrics{n})
	reg.MustRegister(trafficMetrics{n.swarm.Stats, n.bandwidth.Status})
	counter("swarm_sent_bytes_total", "Bytes of pieces sent to peers.", func() float64 { return float64(n.swarm.Stats().Sent) })
	counter("swarm_received_bytes_total", "Bytes of pieces received from peers.", func() float64 { return float64(n.swarm.Stats().Received) })
	counter("swarm_wasted_bytes_total", "Bytes of received pieces that were already here or not requested.", func() float64 { return float64(n.swarm.Stats().Wasted) })
	counter("swarm_saved_bytes_total", "Bytes saved by compression between nodes, in both directions.", func() float64 { return float64(n.swarm.Stats().Saved()) })
	counter("registry_saved_bytes_total", "Bytes saved by sending compressed blobs to clients.", func() float64 { return float64(n.registry.Saved()) })
	counter("found_bytes_total", "Bytes of fetched layers that were copied from layers already here.", func() float64 { return float64(n.exchange.Found()) })
	host := n.host.Stats
	gauge("peers", "Peers connected.", func() float64 { return float64(host().Peers) })
	reg.MustRegister(transportMetrics{host})
	counter("dead_connections_total", "Connections closed because they gave no sign of life while in use.", func() float64 { return float64(host().DeadConns) })
	gauge("gossip_graylisted", "Peers whose gossip is ignored because of what they sent.", func() float64 { return float64(host().Graylisted) })
	counter("gossip_accepted_total", "Gossiped entries verified and passed on.", func() float64 { return float64(host().GossipAccepted) })
	counter("gossip_rejected_total", "Gossiped entries refused.", func() float64 { return float64(host().GossipRejected) })
	counter("evidence_accepted_total", "Gossiped proofs against authors that froze a log.", func() float64 { return float64(host().EvidenceAccepted) })
	counter("evidence_rejected_total", "Gossiped proofs against authors that prove nothing.", func() float64 { return float64(host().EvidenceRejected) })
	counter("requests_served_total", "Direct requests answered.", func() float64 { return float64(host().RequestsServed) })
	counter("requests_refused_total", "Direct requests over a limit.", func() float64 { return float64(host().RequestsRefused) })
	counter("records_refused_total", "DHT records refused by the validator.", func() float64 { return float64(host().RecordsRefused) })
	return promhttp.HandlerFor(reg, promhttp.HandlerOpts{})
}
