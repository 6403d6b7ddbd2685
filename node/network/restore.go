package network

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// maxIndexedAtStart is the largest backlog of log entries that an online node indexes before startup completes. A
// larger one, after an upgrade or damage, is indexed in the background.
const maxIndexedAtStart = 1000

// subscribe registers the services to receive newly indexed log entries. They are notified in the order of
// registration.
func (n *Network) subscribe() error {
	n.Catalog.OnEntries(
		n.Syncer.UpdateHeads,
		n.Quotas.OnStored,
		n.Syncer.RecordVouches,
		func(entries []*ledger.Entry) error {
			n.Witnesses.OnEntries(entries)
			n.Seeder.OnEntries(entries)
			n.Pinner.OnEntries(entries)
			n.Approver.OnEntries(entries)
			n.Documents.OnEntries(entries)
			n.Rater.OnEntries(entries)
			return nil
		},
	)
	return nil
}

// restore rebuilds the state that is derived from the ledger. It may start seeding images.
func (n *Network) restore() error {
	ctx := context.Background()
	if err := n.Quotas.MeasureAll(ctx); err != nil {
		return err
	}
	if err := n.Seeder.RestoreOwnReleases(ctx); err != nil {
		return fmt.Errorf("registering own releases: %w", err)
	}
	if err := n.Sharer.HoldShared(ctx); err != nil {
		return fmt.Errorf("registering shared images: %w", err)
	}
	n.Catalog.SetTrustedAuthors(n.Approver.People().Authors())
	if err := n.Syncer.LoadVouches(ctx, ""); err != nil {
		return err
	}
	if err := n.Catalog.ResetRewrittenLogs(); err != nil {
		return err
	}
	missing, err := n.Catalog.ComputeLag(ctx)
	if err == nil && (!n.online || missing <= maxIndexedAtStart) {
		_, err = n.Catalog.CatchUp(ctx, nil)
	}
	if err != nil {
		return fmt.Errorf("updating the index from the ledger: %w", err)
	}
	return nil
}

// catchUpIndex adds the log entries that were too many to index during startup to the search index.
func (n *Network) catchUpIndex(ctx context.Context) {
	lag := n.Catalog.Lag()
	if lag.Total == 0 {
		return
	}
	n.serviceLog.Debug("updating the index from the ledger", "entries", lag.Total)
	began := time.Now()
	switch _, err := n.Catalog.CatchUp(ctx, nil); {
	case errors.Is(err, context.Canceled): // the node is stopping, or an index rebuild has taken over
	case err != nil:
		n.serviceLog.Error("the search index is incomplete until the next start or dockchain index rebuild", "err", err)
	default:
		n.serviceLog.Info("the search index is complete", "elapsed", time.Since(began))
	}
}
