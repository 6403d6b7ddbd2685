package healing

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"syscall"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/store/salvaged"
)

// mendLogs puts the salvaged logs back into the ledger as far as they verify, and records which stay incomplete.
func (m *Mender) mendLogs(ctx context.Context) error {
	logs := salvaged.In(m.deps.Store.Storage())
	wanted, err := m.wantedLogs(logs)
	if err != nil {
		return err
	}
	for author, want := range wanted {
		size, err := m.rebuildLog(ctx, logs, author, want.Size)
		switch {
		case err != nil:
		case want.NeedsLookUp || want.Size > max(size, 1): // a first entry revokes nothing
			err = logs.Put(author, want)
		default:
			err = logs.Delete(author)
		}
		if err != nil {
			return fmt.Errorf("rebuilding the log of %s: %w", author, err)
		}
	}
	if err := m.requireLookUps(logs); err != nil {
		return err
	}
	if m.lost.TouchesLogs() {
		if err := m.rebuildLookups(ctx); err != nil {
			return err
		}
	}
	if m.mayLack(recordkind.Ledger, recordkind.DomainClaim) {
		return m.deps.Index.Reset() // the services fill it again
	}
	return nil
}

// wantedLogs returns what each log that the loss concerns is known to have had.
func (m *Mender) wantedLogs(logs salvaged.Logs) (map[ledger.AuthorID]salvaged.Log, error) {
	wanted, err := logs.All()
	if err != nil {
		return nil, err
	}
	signed, stored, err := logs.Sizes()
	raise := func(author ledger.AuthorID, size uint64) {
		wanted[author] = salvaged.Log{Size: max(size, wanted[author].Size), NeedsLookUp: wanted[author].NeedsLookUp}
	}
	mayLackSize := func(author ledger.AuthorID) bool {
		return m.lost.MayHave(recordkind.LogHead+string(author)) ||
			m.lost.MayHave(recordkind.Salvaged+"log/"+string(author))
	}
	for author, size := range signed {
		raise(author, size)
	}
	for author, size := range stored {
		if raise(author, 0); mayLackSize(author) { // otherwise the entries after the head were never committed
			raise(author, size)
		}
	}
	for author, size := range m.deps.Index.Applied() {
		if mayLackSize(author) {
			raise(author, size)
		}
	}
	return wanted, err
}

// requireLookUps makes a pure cache repeat the DHT lookups whose results may be lost, because its repair is unattended.
func (m *Mender) requireLookUps(logs salvaged.Logs) error {
	if !m.lost.IsPureCache || m.lost.Stage != loss.Found {
		return nil
	}
	incomplete, err := logs.All()
	if err != nil {
		return err
	}
	authors, err := m.authorsWithLostNotices()
	for _, author := range authors {
		err = errors.Join(err, logs.Put(author, salvaged.Log{Size: incomplete[author].Size, NeedsLookUp: true}))
	}
	return err
}

// authorsWithLostNotices returns the authors of whom the node may have known more than their logs say: a revocation,
// or a fork.
func (m *Mender) authorsWithLostNotices() (authors []ledger.AuthorID, _ error) {
	heads, err := m.deps.Store.Ledgers().Heads("", math.MaxInt)
	for _, h := range heads {
		id := string(h.Author)
		_, noFault := m.deps.Store.Ledgers().Fault(h.Author)
		isBeyondLog := func(slots loss.Range) bool {
			entry, err := strconv.ParseUint(slots.From, 10, 64)
			return err != nil || slots.From != slots.To || entry == 0 || entry >= h.Size || noFault == nil
		}
		isLost := slices.ContainsFunc(m.lost.Under(recordkind.Notice+id+"/"), isBeyondLog) ||
			m.lost.MayHave(recordkind.LogFault+id) || m.lost.MayHave(recordkind.RejectedHead+id)
		if isLost && h.Size > 1 {
			authors = append(authors, h.Author)
		}
	}
	return authors, err
}

// rebuildLog extends author's log by salvaged entries, up to limit, and returns its size.
func (m *Mender) rebuildLog(ctx context.Context, logs salvaged.Logs, author ledger.AuthorID, limit uint64) (uint64, error) {
	l, keys := m.deps.Ledger, authorkeys.In(m.dir.home)
	head, _ := l.Head(author) // Extend fails too
	size := head.Size
	extend := func(leaves [][]byte, checkpoint []byte) error {
		added, err := l.Extend(ctx, author, size, leaves, checkpoint)
		size += uint64(len(added))
		if _, isSystem := errors.AsType[syscall.Errno](err); isSystem || damage.In(err) != nil {
			return err
		}
		return nil // entries that do not verify count as lost
	}
	leaves, checkpoint, err := logs.Signed(author, size)
	if len(leaves) > 0 {
		err = extend(leaves, checkpoint)
	}
	if err == nil && author == keys.ID() && size < limit {
		leaves, err = logs.Leaves(author, 0)
		if end := min(uint64(len(leaves)), limit); end > size {
			checkpoint, _ = keys.SignAgain(l.Network(), leaves[:end]) // it may take other keys
			err = extend(leaves[size:end], checkpoint)
		}
	}
	switch {
	case err != nil || size > 0:
		return size, err
	case author == keys.ID():
		return 0, l.Forget(ctx, author) // it could not start again while frozen; peers have the evidence
	}
	return 0, l.Evict(ctx, author) // deletes its usage and cosignatures
}

// rebuildLookups writes the indexes that lead from images and members to entries. Verdicts need them from the start.
func (m *Mender) rebuildLookups(ctx context.Context) error {
	const entriesPerWrite = 1024
	var batch []*ledger.Entry
	flush := func() error {
		defer func() { batch = nil }()
		return errors.Join(m.deps.Store.NoteReleases(batch...), m.deps.Store.NoteAbout(batch...))
	}
	err := m.deps.Ledger.Entries(ctx, func(e *ledger.Entry) error {
		if batch = append(batch, e); len(batch) < entriesPerWrite {
			return nil
		}
		return flush()
	})
	return errors.Join(err, flush())
}

// resetForeignIndex empties a search index that has outlived both the database and the author.
func (m *Mender) resetForeignIndex() error {
	heads, err := m.deps.Store.Ledgers().Heads("", 1)
	if err != nil || len(heads) > 0 || len(m.deps.Index.Applied()) == 0 {
		return err
	}
	return m.deps.Index.Reset()
}
