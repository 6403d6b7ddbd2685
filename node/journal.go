package node

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journal"
)

// openJournal opens this machine's event journal. Its files are created with the first event.
func (n *Node) openJournal() (err error) {
	n.keyring = n.cfg.authorDir().Keyring(n.ledger, n.me.ID)
	restored, err := n.cfg.authorDir().RestoredAt()
	if err != nil {
		return fmt.Errorf("checking whether the author was restored: %w", err)
	}
	n.journal, err = journal.Open(journal.Config{
		Dir:      filepath.Join(n.cfg.Home, "journal"),
		Origin:   ledger.Origin(n.cfg.Network, n.me.ID),
		Limits:   n.cfg.Journal,
		MaySign:  n.keyring.MaySign,
		Signer:   n.keyring.Current,
		Notes:    n.store.Storage(),
		Restored: restored,
		Now:      n.cfg.Now,
		Certain:  n.safeNow,
		Log:      n.log.With("component", "journal"),
	})
	if err != nil {
		return err
	}
	n.onClose(n.journal.Close)
	n.openWatcher()
	n.openTally()
	return nil
}

// pruneJournal removes expired entries once a day, until ctx ends.
func (n *Node) pruneJournal(ctx context.Context) {
	daily := time.NewTicker(24 * time.Hour)
	defer daily.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-daily.C:
			if err := n.journal.Tidy(); err != nil {
				n.log.Warn("cannot remove old entries of the journal", "err", err)
			}
		}
	}
}

// Journal returns this machine's event journal.
func (n *Node) Journal() *journal.Journal { return n.journal }
