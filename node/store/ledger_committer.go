package store

import (
	"context"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

// maxGroup is the maximum number of concurrent calls of [Ledgers.Commit] or [Witness.Swap] that share a write.
const maxGroup = 512

// committer batches concurrent ledger commits into one transaction, to amortize the fsync.
type committer struct {
	store  *Store
	sizes  sizeCache // cached entry counts of recently written logs
	groups *kv.GroupCommitter[*commit]
}

// commit is a pending call of Ledgers.Commit.
type commit struct {
	ctx    context.Context
	author ledger.AuthorID
	first  uint64
	leaves [][]byte
	hashes []tlog.Hash

	changes []ledger.Item // changes to the key-value state derived from the log
	head    ledger.Head

	err error
}

func newCommitter(s *Store) *committer {
	c := &committer{store: s, sizes: newSizeCache()}
	c.groups = kv.NewGroupCommitter(maxGroup, c.write)
	return c
}

// commit queues the log append r for a batched write, and returns when it is durable. Once that write has begun, it
// ignores the cancellation of ctx, so that the result is accurate.
func (c *committer) commit(ctx context.Context, r *commit) error {
	r.ctx = ctx
	if err := c.groups.Commit(r); err != nil {
		return err
	}
	return r.err
}

// write writes a group of commits and sets the err of each.
//
// A large group is split over several transactions. Heads and state changes are written last, so a crash leaves no
// partial commit visible.
func (c *committer) write(group []*commit) {
	defer c.store.acquire()()
	g := newGroupWrite(c.store)
	g.sizes = &c.sizes
	defer func() { g.txn.Discard() }()
	if err := c.store.disk.checkSpace(); err != nil {
		g.reserve = &c.store.disk
		for _, r := range group {
			if !g.reserve.admits(r.author) {
				r.err = err
			}
		}
	}
	failed := g.write(group)
	if failed == nil {
		for author, h := range g.heads {
			if !g.spilled[author] {
				c.sizes.set(author, h.Size)
			}
		}
		return
	}
	for _, r := range group {
		c.sizes.invalidate(r.author)
		if r.err == nil {
			r.err = failed
		}
	}
}

// groupWrite holds the state for writing one group of commits.
type groupWrite struct {
	store        *Store
	txn          *badger.Txn
	used         int // approximate bytes written in the current database transaction
	count        int
	heads        map[ledger.AuthorID]ledger.Head // each log's size, root and checkpoint after this write
	changes      map[ledger.AuthorID]map[string][]byte
	adoptsStaged map[ledger.AuthorID]bool // logs whose stored but uncommitted entries are now committed
	spilled      map[ledger.AuthorID]bool // logs whose large state changes went to temporary keys
	sizes        *sizeCache               // cached entry counts of logs; may be nil
	reserve      *diskReserve             // set if the disk is full
}

func newGroupWrite(s *Store) *groupWrite {
	return &groupWrite{
		store: s, txn: s.db.NewTransaction(true),
		heads: map[ledger.AuthorID]ledger.Head{}, changes: map[ledger.AuthorID]map[string][]byte{},
		adoptsStaged: map[ledger.AuthorID]bool{}, spilled: map[ledger.AuthorID]bool{},
	}
}

func (g *groupWrite) write(group []*commit) error {
	for _, r := range group {
		if r.err == nil {
			r.err = g.admit(r)
		}
		if r.err != nil {
			continue
		}
		if !g.matchesCachedSize(r) {
			if err := g.redo(r.author); err != nil {
				return err
			}
		}
		if err := g.records(r); err != nil {
			return err
		}
		if g.changes[r.author] == nil {
			g.changes[r.author] = map[string][]byte{}
		}
		for _, it := range r.changes {
			g.changes[r.author][it.Key] = it.Value
		}
		g.heads[r.author] = r.head
	}
	return g.finish()
}

// admit checks that the entries of r start where its author's log ends, counting the earlier commits in this group.
func (g *groupWrite) admit(r *commit) error {
	if err := r.ctx.Err(); err != nil {
		return err
	}
	if r.head.Size != r.first+uint64(len(r.leaves)) || len(r.head.Checkpoint) == 0 {
		return fmt.Errorf("%w: head does not fit the entries", ErrInvalid)
	}
	if g.matchesCachedSize(r) {
		return nil
	}
	have := g.heads[r.author].Size
	if have == 0 {
		var err error
		if have, err = size(g.txn, r.author); err != nil {
			return err
		}
	}
	if have == 0 { // leftovers of a failed Forget must not become part of a new log
		left, err := exists(g.txn, forgetPrefix+string(r.author))
		if err != nil {
			return err
		}
		if left {
			return fmt.Errorf("%w: a log of this author is being deleted", ledger.ErrConflict)
		}
		if have, err = g.resumeSwap(r.author); err != nil {
			return err
		}
	}
	return g.admitStaged(r, have)
}

// matchesCachedSize reports whether r is its author's first commit in this group and starts at the cached log size.
func (g *groupWrite) matchesCachedSize(r *commit) bool {
	return g.heads[r.author].Size == 0 && g.sizes != nil && g.sizes.matches(r.author, r.first)
}

// admitStaged checks where the commit r starts, in a log that may have staged entries (stored, but not yet committed).
// have is the number of committed entries. If r starts right after the staged entries, they are committed with it. If
// it starts at have, it overwrites them, and they are dropped. Any other start is an error.
func (g *groupWrite) admitStaged(r *commit, have uint64) error {
	if g.heads[r.author].Size > 0 { // an earlier commit in the group has dealt with staged entries
		if have != r.first {
			return conflict(have, r.first)
		}
		return nil
	}
	staged, err := readStage(g.txn, r.author)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if have != r.first && (staged.Size != r.first || staged.Size == 0) {
		return conflict(have, r.first)
	}
	if have != r.first {
		g.adoptsStaged[r.author] = true
		return nil
	}
	if staged.Size == 0 || len(r.leaves) == 0 {
		return nil
	}
	if err := g.unstage(r.author); err != nil { // invalidate staged entries before overwriting them
		return err
	}
	return g.flush()
}

func conflict(have, first uint64) error {
	return fmt.Errorf("%w: it has %d entries, %d were expected", ledger.ErrConflict, have, first)
}

func (g *groupWrite) records(r *commit) error {
	return g.recordsUnder(r, leafPrefix+string(r.author)+"/", hashPrefix+string(r.author)+"/")
}

func (g *groupWrite) recordsUnder(r *commit, leaves, hashes string) error {
	for i, leaf := range r.leaves {
		if err := g.set(leaves+indexKey(r.first+uint64(i)), leaf); err != nil {
			return err
		}
	}
	from := tlog.StoredHashCount(int64(r.first))
	for i := range r.hashes {
		if err := g.set(hashes+indexKey(uint64(from)+uint64(i)), r.hashes[i][:]); err != nil {
			return err
		}
	}
	return nil
}

// Limits above which a database transaction is committed, so that the next one has room for a log's head record and
// derived state. These need up to maxDirectBytes plus keys, and Badger allows 1.2 MB (15% of a memtable) and 13,000
// records per transaction.
const (
	txnFlushBytes   = 640 << 10
	txnFlushRecords = 4096
)

func (g *groupWrite) finish() error {
	for author := range g.heads {
		if err := g.finishAuthor(author); err != nil {
			return err
		}
	}
	return g.commit()
}

// finishAuthor writes the new head (size, Merkle root and checkpoint) of author's log, and the changes to its
// key-value state. Both take effect in the same transaction.
func (g *groupWrite) finishAuthor(author ledger.AuthorID) error {
	changes := g.changes[author]
	spill := len(changes) > maxDirect || changesSize(changes) > maxDirectBytes
	if spill {
		g.spilled[author] = true
		if err := g.spill(author, changes); err != nil {
			return err
		}
	}
	if g.used > txnFlushBytes || g.count > txnFlushRecords {
		if err := g.flush(); err != nil {
			return err
		}
	}
	if err := g.set(headPrefix+string(author), encodeHead(g.heads[author])); err != nil {
		return err
	}
	if g.adoptsStaged[author] {
		if err := g.unstage(author); err != nil {
			return err
		}
	}
	if spill {
		return g.set(applyPrefix+string(author), nil)
	}
	for key, value := range changes {
		if err := g.change(author, key, value); err != nil {
			return err
		}
	}
	return nil
}

// set writes one record, starting a new transaction if the current one is full.
func (g *groupWrite) set(key string, value []byte) error {
	if err := g.store.beforeSet(key, value); err != nil {
		return err
	}
	return g.do(len(key)+len(value), func() error { return g.txn.Set([]byte(key), value) })
}

func (g *groupWrite) delete(key string) error {
	return g.do(len(key), func() error { return g.txn.Delete([]byte(key)) })
}

func (g *groupWrite) do(size int, write func() error) error {
	err := write()
	if errors.Is(err, badger.ErrTxnTooBig) {
		if err := g.flush(); err != nil {
			return err
		}
		err = write()
	}
	g.used += size
	g.count++
	return err
}

// flush commits what was written so far and goes on in another transaction.
func (g *groupWrite) flush() error {
	if err := g.commit(); err != nil {
		return err
	}
	g.txn, g.used, g.count = g.store.db.NewTransaction(true), 0, 0
	return nil
}
