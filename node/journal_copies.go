package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/journalcopies"
	"github.com/dockchains/dockchain/node/journal"
	journals "github.com/dockchains/dockchain/node/journal/copies"
	"github.com/dockchains/dockchain/p2p"
)

// openJournalCopies opens what is kept here of the journals of other machines.
func (n *Node) openJournalCopies() (journalcopies.Config, error) {
	keeper, err := journals.Open(journals.Config{
		Dir: filepath.Join(n.cfg.Home, "journal-copies"), Limits: n.cfg.Journal, Now: n.cfg.Now, Certain: n.safeNow, Log: n.log.With("component", "journal"),
	})
	if err != nil {
		return journalcopies.Config{}, err
	}
	n.onClose(keeper.Close)
	return journalcopies.Config{
		Keeper: keeper, Of: n.cfg.JournalCopiesOf, To: n.cfg.JournalCopy, IsOld: func(err error) bool { return errors.Is(err, p2p.ErrUnknownOp) },
		Sealer: func() journalcopies.Sealer { return n.services.Sealer }, Seals: len(n.cfg.JournalTrustees) > 0,
	}, nil
}

func (c Config) validateJournalCopies() error {
	errs := []error{c.validateTrustees()}
	for _, to := range c.JournalCopy {
		if err := journalcopies.CheckPeer(to); err != nil {
			errs = append(errs, fmt.Errorf("journal-copy: %w", err))
		}
	}
	return errors.Join(errs...)
}

// AllJournals implements api.AllJournals.
func (d journalAPI) AllJournals(ctx context.Context, req api.JournalRequest) (api.HostEntries, error) {
	f := journal.Filter{Image: req.Image, Container: req.Container, Since: req.Since, Until: req.Until}
	return d.n.exchange.AllJournals(ctx, d.n.journal, f, req.Ends, req.Limit, req.Wait)
}

// copyMetrics shows copies of journals: here, and of the one here.
type copyMetrics struct{ n *Node }

var (
	copySilent   = limitDesc("journal_copy_silent", "1: a machine whose journal is copied here is silent.", "author")
	copyMismatch = limitDesc("journal_copy_wrong", "1: the journal on its machine no longer matches the copy here.", "author")
	copyLag      = limitDesc("journal_copied_behind", "Entries of this machine's journal that a node has not copied yet.", "peer")
)

// Describe implements prometheus.Collector.
func (m copyMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{copySilent, copyMismatch, copyLag} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m copyMetrics) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, label string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, label)
	}
	is := map[bool]float64{true: 1}
	to, here := m.n.exchange.JournalsCopied(m.n.journal.Size())
	for _, c := range here {
		gauge(copySilent, is[c.Silent], c.Author)
		gauge(copyMismatch, is[c.Wrong != ""], c.Author)
	}
	for _, t := range to {
		gauge(copyLag, float64(t.Behind), t.Peer)
	}
}
