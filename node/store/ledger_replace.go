package store

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Replace overwrites author's log from index first on with the entries in leaves. It also stores their Merkle hashes,
// the changes to the log's key-value state, and the new head. It returns ledger.ErrConflict unless the was argument is
// the current head.
//
// A small replacement is a single transaction. A large one is first written to temporary keys under swapPrefix. The
// log's head record is then removed while the entries move into place, so readers never see a mix of two logs. A crash
// before that removal leaves the old log. After it, the next Open finishes the replacement.
func (l Ledgers) Replace(
	ctx context.Context, author ledger.AuthorID, was ledger.Head, first uint64, leaves [][]byte,
	hashes []tlog.Hash, changes []ledger.Item, head ledger.Head,
) error {
	outdated := l.s.outdatedKeys(author, first, was.Size, leaves)
	g, end, err := l.beginExclusive(ctx, author)
	if err != nil {
		return err
	}
	r := &commit{ctx: ctx, author: author, first: first, leaves: leaves, hashes: hashes, changes: changes, head: head}
	err = g.replace(r, was)
	end()
	if err != nil {
		return fmt.Errorf("replacing the log of %s: %w", author, err)
	}
	if err := l.s.deleteKeys(outdated); err != nil {
		l.s.log.Warn("cannot remove replaced entries from the lookup indexes", "author", author, "err", err)
	}
	return nil
}

func (g *groupWrite) replace(r *commit, was ledger.Head) error {
	have, err := head(g.txn, r.author)
	if err != nil && !errors.Is(err, ledger.ErrUnknownAuthor) {
		return err
	}
	if have.Size != was.Size || have.Root != was.Root || r.first > was.Size {
		return fmt.Errorf("%w: its head has changed", ledger.ErrConflict)
	}
	if r.head.Size != r.first+uint64(len(r.leaves)) || len(r.head.Checkpoint) == 0 {
		return fmt.Errorf("%w: head does not fit the entries", ErrInvalid)
	}
	if err := g.redo(r.author); err != nil {
		return err
	}
	if err := g.flush(); err != nil {
		return err
	}
	changed := map[string][]byte{}
	for _, it := range r.changes {
		changed[it.Key] = it.Value
	}
	if g.isLarge(r, changed) {
		if g.reserve != nil { // it could run out while the log has no head
			return syscall.ENOSPC
		}
		return g.swap(r, changed)
	}
	g.heads[r.author], g.changes[r.author] = r.head, changed
	if err := errors.Join(g.unstage(r.author), g.set(replacedPrefix+string(r.author), nil)); err != nil {
		return err
	}
	if err := g.records(r); err != nil {
		return err
	}
	return g.finish()
}

// isLarge reports whether the replacement log entries in r, together with the state changes in changed, are too large
// for one transaction.
func (g *groupWrite) isLarge(r *commit, changed map[string][]byte) bool {
	bytes := changesSize(changed)
	for _, leaf := range r.leaves {
		bytes += len(leaf) + len(leafPrefix) + 80
	}
	bytes += len(r.hashes) * (tlog.HashSize + len(hashPrefix) + 80)
	count := len(r.leaves) + len(r.hashes) + len(changed)
	return bytes > txnFlushBytes || count > txnFlushRecords || len(changed) > maxDirect || changesSize(changed) > maxDirectBytes
}

// swap replaces the last entries of a log with those in r, when they are too large for one transaction. It writes them
// to temporary keys first, and then moves them into place. changed holds the accompanying changes to the log's
// key-value state.
func (g *groupWrite) swap(r *commit, changed map[string][]byte) error {
	if err := g.clear(swapPrefix + string(r.author) + "/"); err != nil { // leftovers of a crash
		return err
	}
	if err := g.spill(r.author, changed); err != nil {
		return err
	}
	if err := g.recordsUnder(r, swapPrefix+string(r.author)+"/leaf/", swapPrefix+string(r.author)+"/hash/"); err != nil {
		return err
	}
	if err := g.flush(); err != nil {
		return err
	}
	if err := errors.Join(g.set(swappingPrefix+string(r.author), encodeHead(r.head)), g.delete(headPrefix+string(r.author))); err != nil {
		return err
	}
	if err := g.flush(); err != nil {
		return err
	}
	return g.finishSwap(r.author)
}

// finishSwap completes replacing the last entries of author's log. It moves the new entries from their temporary keys
// into the log, and writes the log's new head record. It is safe to repeat after a crash.
func (g *groupWrite) finishSwap(author ledger.AuthorID) error {
	beside := swapPrefix + string(author) + "/"
	for from, to := range map[string]string{beside + "leaf/": leafPrefix + string(author) + "/", beside + "hash/": hashPrefix + string(author) + "/"} {
		keys, err := g.keys(from)
		if err != nil {
			return err
		}
		for _, key := range keys {
			value, err := getBytes(g.txn, from+key)
			if err != nil {
				return err
			}
			if err := g.set(to+key, value); err != nil {
				return err
			}
		}
	}
	if err := g.flush(); err != nil {
		return err
	}
	head, err := getBytes(g.txn, swappingPrefix+string(author))
	if err != nil {
		return err
	}
	err = errors.Join(
		g.set(headPrefix+string(author), head), g.set(replacedPrefix+string(author), nil), g.set(applyPrefix+string(author), nil),
		g.unstage(author), g.delete(swappingPrefix+string(author)),
	)
	if err != nil {
		return err
	}
	if err := g.flush(); err != nil {
		return err
	}
	if err := g.clear(beside); err != nil {
		return err
	}
	return g.flush()
}

// resumeSwap finishes replacing the last entries of author's log, if a full disk interrupted that. It returns the
// log's new size, or 0 if no replacement is pending.
func (g *groupWrite) resumeSwap(author ledger.AuthorID) (uint64, error) {
	if there, err := exists(g.txn, swappingPrefix+string(author)); err != nil || !there {
		return 0, err
	}
	if err := g.finishSwap(author); err != nil {
		return 0, err
	}
	return size(g.txn, author)
}

// finishSwaps completes every [Ledgers.Replace] that a crash interrupted, and deletes leftover temporary records.
func (s *Store) finishSwaps() error {
	g := newGroupWrite(s)
	defer func() { g.txn.Discard() }()
	authors, err := g.keys(swappingPrefix)
	if err != nil {
		return err
	}
	for _, author := range authors {
		if err := g.finishSwap(ledger.AuthorID(author)); err != nil {
			return fmt.Errorf("replacing the log of %s: %w", author, err)
		}
	}
	if err := g.clear(swapPrefix); err != nil {
		return err
	}
	return g.flush()
}

// Refolded lists the authors whose logs were partly replaced or proved invalid beyond some entry. Data derived from
// these logs, such as the search index, must be rebuilt.
func (s *Store) Refolded() ([]ledger.AuthorID, error) {
	seen := map[ledger.AuthorID]bool{}
	var out []ledger.AuthorID
	err := s.view(func(txn *badger.Txn) error {
		for _, prefix := range []string{replacedPrefix, faultPrefix} {
			for author := range each(txn, prefix, "", false) {
				if id := ledger.AuthorID(author); !seen[id] {
					seen[id] = true
					out = append(out, id)
				}
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading which logs were replaced: %w", err)
	}
	return out, nil
}
