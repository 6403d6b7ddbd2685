package tiles

import (
	"context"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Source gives read access to logs by author. *ledger.Ledger and every ledger.Store implement it. Missing data is
// reported as ledger.ErrUnknownAuthor or ledger.ErrNotFound.
type Source interface {
	Head(author ledger.AuthorID) (ledger.Head, error)
	Leaves(author ledger.AuthorID, from, to uint64) ([][]byte, error)
	Hashes(author ledger.AuthorID, indexes []int64) ([]tlog.Hash, error)
}

// Log presents one author's log as tlog-tiles resources: checkpoint, tiles and entry bundles.
type Log struct {
	source Source
	author ledger.AuthorID
}

// Of returns the log of an author.
func Of(s Source, author ledger.AuthorID) Log { return Log{s, author} }

// Checkpoint returns the log's latest checkpoint (its size and Merkle root), encoded as a signed note.
func (l Log) Checkpoint() ([]byte, error) {
	head, err := l.source.Head(l.author)
	if err != nil {
		return nil, fmt.Errorf("reading checkpoint: %w", err)
	}
	return head.Checkpoint, nil
}

// Tile returns the tile or entry bundle at p, or ledger.ErrNotFound if the log is too short.
func (l Log) Tile(ctx context.Context, p Path) ([]byte, error) {
	head, err := l.source.Head(l.author)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", p, err)
	}
	if p.Width < 1 || p.Width > widthAt(p.Level, p.N, head.Size) {
		return nil, fmt.Errorf("reading %s: %w: it has %d", p, ledger.ErrNotFound, head.Size)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if p.Entries {
		return l.bundle(p)
	}
	return l.hashes(p)
}

func (l Log) bundle(p Path) ([]byte, error) {
	from := p.N * fullWidth
	leaves, err := l.source.Leaves(l.author, from, from+uint64(p.Width))
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", p, err)
	}
	return EncodeBundle(leaves)
}

func (l Log) hashes(p Path) ([]byte, error) {
	indexes := make([]int64, p.Width)
	for i := range indexes {
		indexes[i] = tlog.StoredHashIndex(p.Level*height, int64(p.N)*fullWidth+int64(i))
	}
	hashes, err := l.source.Hashes(l.author, indexes)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", p, err)
	}
	b := make([]byte, 0, p.Width*tlog.HashSize)
	for _, h := range hashes {
		b = append(b, h[:]...)
	}
	return b, nil
}

// rootAt returns the Merkle root of the first size entries. size must be at least 1.
func (l Log) rootAt(size uint64) (tlog.Hash, error) {
	return tlog.TreeHash(int64(size), tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		return l.source.Hashes(l.author, indexes)
	}))
}
