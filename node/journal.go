package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/journal"
)

// JournalConfig says how much the journal of this machine keeps.
type JournalConfig = journal.Limits

// openJournal opens the journal of what happens on this machine, which has no files until
// something does.
func (n *Node) openJournal() (err error) {
	key := journalKey{n.ledger, n.me.ID, authorFiles{n.cfg.authorDir()}}
	n.journalKey = key
	restored, err := key.files.restoredAt()
	if err != nil {
		return fmt.Errorf("checking whether the author was restored: %w", err)
	}
	n.journal, err = journal.Open(journal.Config{
		Dir: filepath.Join(n.cfg.Home, "journal"), Origin: ledger.Origin(n.cfg.Network, n.me.ID), Limits: n.cfg.Journal,
		MaySign: key.maySign, Signer: key.current, Notes: n.store.Storage(), Restored: restored, Now: n.cfg.Now, Certain: n.safeNow, Log: n.log.With("component", "journal"),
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

// Journal keeps what happens on this machine, for a caller in this process.
func (n *Node) Journal() *journal.Journal { return n.journal }

// journalKey finds the key that signs for the author, which changes while the node runs.
type journalKey struct {
	ledger *ledger.Ledger
	author ledger.AuthorID
	files  authorFiles
}

// restoredAt is when the mark was made that the keys come from a backup, zero where there is none.
func (f authorFiles) restoredAt() (time.Time, error) {
	info, err := os.Stat(f.path(restoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime().UTC(), nil
}

// maySign is journal.ErrSeveralKeys where one key does not speak for the author.
func (k journalKey) maySign() error {
	keys, err := k.ledger.Keys(k.author)
	if err == nil && keys.Threshold > 1 {
		err = journal.ErrSeveralKeys
	}
	return err
}

func (k journalKey) current() (ledger.Key, error) {
	if err := k.maySign(); err != nil {
		return ledger.Key{}, err
	}
	return k.local()
}

// local is the author's key on this machine, also where others must sign with it.
func (k journalKey) local() (ledger.Key, error) {
	keys, err := k.ledger.Keys(k.author)
	if err != nil {
		return ledger.Key{}, err
	}
	for _, name := range []string{signingKeyFile, nextKeyFile} { // the next one speaks already while keys change
		if key, found, err := loadKey(k.files.path(name)); err != nil {
			return ledger.Key{}, err
		} else if found && keys.Has(key.Public()) {
			return key, nil
		}
	}
	return ledger.Key{}, fmt.Errorf("%w: the key that signs for this author is not here", ledger.ErrBadKey)
}
