package ledgertest

import (
	"context"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Faulty wraps a Store to inject errors. Set its hooks before first use; nil hooks are skipped.
type Faulty struct {
	ledger.Store

	// OnCommit is called before n leaves are committed at index first. It returns whether to apply the write, and the
	// error for the caller. (true, err) simulates a crash after the write.
	OnCommit func(author ledger.AuthorID, first uint64, n int) (apply bool, err error)

	// OnFault is called before each SetFault. It returns whether to apply the write, and the error for the caller.
	OnFault func(author ledger.AuthorID) (apply bool, err error)

	// OnStage is called before Stage stores n uncommitted leaves at index first. It returns whether to apply the
	// write, and the error for the caller.
	OnStage func(author ledger.AuthorID, first uint64, n int) (apply bool, err error)

	// OnRead is called before each read of committed data. Its error fails the read.
	OnRead func() error
}

// Commit calls the wrapped store's Commit. The OnCommit hook can skip the write or inject an error.
func (f *Faulty) Commit(
	ctx context.Context, author ledger.AuthorID, first uint64,
	leaves [][]byte, hashes []tlog.Hash, changes []ledger.Item, head ledger.Head,
) error {
	apply, fault := true, error(nil)
	if f.OnCommit != nil {
		apply, fault = f.OnCommit(author, first, len(leaves))
	}
	if apply {
		if err := f.Store.Commit(ctx, author, first, leaves, hashes, changes, head); err != nil {
			return err
		}
	}
	return fault
}

// Replace calls the wrapped store's Replace. The OnCommit hook can skip the write or inject an error.
func (f *Faulty) Replace(
	ctx context.Context, author ledger.AuthorID, was ledger.Head, first uint64,
	leaves [][]byte, hashes []tlog.Hash, changes []ledger.Item, head ledger.Head,
) error {
	apply, fault := true, error(nil)
	if f.OnCommit != nil {
		apply, fault = f.OnCommit(author, first, len(leaves))
	}
	if apply {
		if err := f.Store.Replace(ctx, author, was, first, leaves, hashes, changes, head); err != nil {
			return err
		}
	}
	return fault
}

// SetFault calls the wrapped store's SetFault. The OnFault hook can skip the write or inject an error.
func (f *Faulty) SetFault(ctx context.Context, author ledger.AuthorID, fault ledger.Fault) error {
	apply, stop := true, error(nil)
	if f.OnFault != nil {
		apply, stop = f.OnFault(author)
	}
	if apply {
		if err := f.Store.SetFault(ctx, author, fault); err != nil {
			return err
		}
	}
	return stop
}

// Stage calls the wrapped store's Stage. The OnStage hook can skip the write or inject an error.
func (f *Faulty) Stage(ctx context.Context, author ledger.AuthorID, first uint64, leaves [][]byte, hashes []tlog.Hash, st ledger.Stage) error {
	apply, fault := true, error(nil)
	if f.OnStage != nil {
		apply, fault = f.OnStage(author, first, len(leaves))
	}
	if apply {
		if err := f.Store.Stage(ctx, author, first, leaves, hashes, st); err != nil {
			return err
		}
	}
	return fault
}

func (f *Faulty) read() error {
	if f.OnRead == nil {
		return nil
	}
	return f.OnRead()
}

// Head calls the wrapped store's Head, unless the OnRead hook returns an error.
func (f *Faulty) Head(author ledger.AuthorID) (ledger.Head, error) {
	if err := f.read(); err != nil {
		return ledger.Head{}, err
	}
	return f.Store.Head(author)
}

// Leaves calls the wrapped store's Leaves, unless the OnRead hook returns an error.
func (f *Faulty) Leaves(author ledger.AuthorID, from, to uint64) ([][]byte, error) {
	if err := f.read(); err != nil {
		return nil, err
	}
	return f.Store.Leaves(author, from, to)
}

// Hashes calls the wrapped store's Hashes, unless the OnRead hook returns an error.
func (f *Faulty) Hashes(author ledger.AuthorID, indexes []int64) ([]tlog.Hash, error) {
	if err := f.read(); err != nil {
		return nil, err
	}
	return f.Store.Hashes(author, indexes)
}

// State calls the wrapped store's State, unless the OnRead hook returns an error.
func (f *Faulty) State(author ledger.AuthorID, key string) ([]byte, error) {
	if err := f.read(); err != nil {
		return nil, err
	}
	return f.Store.State(author, key)
}

// States calls the wrapped store's States, unless the OnRead hook returns an error.
func (f *Faulty) States(author ledger.AuthorID) ([]ledger.Item, error) {
	if err := f.read(); err != nil {
		return nil, err
	}
	return f.Store.States(author)
}

// Fault calls the wrapped store's Fault, unless the OnRead hook returns an error.
func (f *Faulty) Fault(author ledger.AuthorID) (ledger.Fault, error) {
	if err := f.read(); err != nil {
		return ledger.Fault{}, err
	}
	return f.Store.Fault(author)
}

// Heads calls the wrapped store's Heads, unless the OnRead hook returns an error.
func (f *Faulty) Heads(after ledger.AuthorID, limit int) ([]ledger.Head, error) {
	if err := f.read(); err != nil {
		return nil, err
	}
	return f.Store.Heads(after, limit)
}
