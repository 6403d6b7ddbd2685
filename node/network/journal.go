package network

import (
	"context"
	"fmt"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/watch"
)

// openJournal opens this machine's event journal. Its files are created with the first event.
func (n *Network) openJournal() (err error) {
	n.keyring = n.cfg.AuthorDir().Keyring(n.Ledger, n.Me.ID)
	restored, err := n.cfg.AuthorDir().RestoredAt()
	if err != nil {
		return fmt.Errorf("checking whether the author was restored: %w", err)
	}
	n.Journal, err = journal.Open(journal.Config{
		Dir:      filepath.Join(n.cfg.Home, "journal"),
		Origin:   ledger.Origin(n.cfg.Network, n.Me.ID),
		Limits:   n.cfg.Journal,
		MaySign:  n.keyring.MaySign,
		Signer:   n.keyring.Current,
		Notes:    n.Store.Storage(),
		Restored: restored,
		Now:      n.cfg.Now,
		Certain:  n.SafeNow,
		Log:      n.log.With("component", "journal"),
	})
	if err != nil {
		return err
	}
	n.onClose(n.Journal.Close)
	if n.cfg.WatchDocker {
		n.watcher = watch.New(watch.Config{}, n.Journal, n.log.With("component", "watch"))
	}
	n.openTally()
	return nil
}

// pruneJournal removes expired entries once a day, until ctx ends.
func (n *Network) pruneJournal(ctx context.Context) {
	daily := time.NewTicker(24 * time.Hour)
	defer daily.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-daily.C:
			if err := n.Journal.Tidy(); err != nil {
				n.log.Warn("cannot remove old entries of the journal", "err", err)
			}
		}
	}
}

// openJournalCopies opens the local replicas of other machines' journals.
func (n *Network) openJournalCopies() (err error) {
	n.journalCopies, err = replicas.Open(replicas.Config{
		Dir:     filepath.Join(n.cfg.Home, "journal-copies"),
		Limits:  n.cfg.Journal,
		Now:     n.cfg.Now,
		Certain: n.SafeNow,
		Log:     n.log.With("component", "journal"),
	})
	if err != nil {
		return err
	}
	n.onClose(n.journalCopies.Close)
	return nil
}
