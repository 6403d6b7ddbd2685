package services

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
func (s *Services) subscribe() {
	s.Catalog.OnEntries(
		s.Syncer.UpdateHeads,
		s.Quotas.OnStored,
		s.Syncer.RecordVouches,
		func(entries []*ledger.Entry) error {
			s.Witnesses.OnEntries(entries)
			s.Seeder.OnEntries(entries)
			s.Pinner.OnEntries(entries)
			s.Approver.OnEntries(entries)
			s.Documents.OnEntries(entries)
			s.Rater.OnEntries(entries)
			return nil
		},
	)
}

// Restore rebuilds the state that is derived from the ledger. It may start seeding images, so the caller must first
// connect the BitTorrent swarm's callbacks to s.
func (s *Services) Restore(ctx context.Context) error {
	if err := s.Quotas.MeasureAll(ctx); err != nil {
		return err
	}
	if err := s.Seeder.RestoreOwnReleases(ctx); err != nil {
		return fmt.Errorf("registering own releases: %w", err)
	}
	if err := s.Sharer.HoldShared(ctx); err != nil {
		return fmt.Errorf("registering shared images: %w", err)
	}
	s.Catalog.SetTrustedAuthors(s.Approver.People().Authors())
	if err := s.Syncer.LoadVouches(ctx, ""); err != nil {
		return err
	}
	if err := s.Catalog.ResetRewrittenLogs(); err != nil {
		return err
	}
	missing, err := s.Catalog.ComputeLag(ctx)
	if err == nil && (s.Deps.Net == nil || missing <= maxIndexedAtStart) {
		_, err = s.Catalog.CatchUp(ctx, nil)
	}
	if err != nil {
		return fmt.Errorf("updating the index from the ledger: %w", err)
	}
	return nil
}

// catchUpIndex adds the log entries that were too many to index during startup to the search index.
func (s *Services) catchUpIndex(ctx context.Context) {
	lag := s.Catalog.Lag()
	if lag.Total == 0 {
		return
	}
	s.Log.Debug("updating the index from the ledger", "entries", lag.Total)
	began := time.Now()
	switch _, err := s.Catalog.CatchUp(ctx, nil); {
	case errors.Is(err, context.Canceled): // the node is stopping, or an index rebuild has taken over
	case err != nil:
		s.Log.Error("the search index is incomplete until the next start or dockchain index rebuild", "err", err)
	default:
		s.Log.Info("the search index is complete", "elapsed", time.Since(began))
	}
}
