package journal

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// ErrOther means that entries do not match the signed checkpoint, or do not continue the local copy.
var ErrOther = errors.New("the journal does not match the local copy")

// Part is a run of consecutive journal entries, sent to a replica.
type Part struct {
	First uint64 // number of its first entry
	// Gone holds the subtree hashes that cover all entries before First. It is set only if requested entries were
	// pruned.
	Gone []tlog.Hash
	// Entries holds the raw Merkle leaves, each including its salt.
	Entries [][]byte
	// Sealed is nil unless Entries are encrypted. Each day has its own key, and Sealed identifies the one used. An
	// encrypted entry consists of its hash followed by the ciphertext.
	Sealed *api.LockedDay
}

// Part returns raw entries for a replica, starting at entry number from, or at the oldest stored entry if that one was
// pruned. bytes limits their total size, but the first entry is always included. The result is empty at the end of the
// journal.
func (j *Journal) Part(ctx context.Context, from uint64, bytes int) (Part, error) {
	v := j.view()
	p := Part{First: max(from, v.removed)}
	if p.First > from {
		for _, at := range coveringSubtrees(0, p.First) {
			h, err := v.hash(at)
			if err != nil {
				return Part{}, err
			}
			p.Gone = append(p.Gone, h)
		}
	}
	next := p.First
	err := v.walk(ctx, p.First, math.MinInt64, math.MaxInt64, func(n uint64, r record) error {
		if n != next {
			return fmt.Errorf("%w: number %d", ErrGone, next)
		}
		if bytes -= len(r.leaf); bytes < 0 && len(p.Entries) > 0 {
			return errStopIteration
		}
		p.Entries = append(p.Entries, slices.Clone(r.leaf))
		next++
		return nil
	})
	if errors.Is(err, errStopIteration) || (err == nil && next == v.size) {
		return p, nil
	}
	if err == nil {
		err = fmt.Errorf("%w: number %d", ErrGone, next)
	}
	return Part{}, err
}

// Copy is a replica of another machine's journal, in the same file format. It accepts only entries that match a signed
// root.
type Copy struct{ j *Journal }

// OpenCopy opens the copy of the numbered journal in a subdirectory of dir, which is created with the first entry.
// certain returns a lower bound on the true time, used to expire entries.
func OpenCopy(dir string, number uint64, limits Limits, certain func() time.Time, log *slog.Logger) (*Copy, error) {
	limits = limits.withDefaults()
	j := &Journal{
		cfg: Config{
			Dir: dir, Limits: limits, Now: certain, Certain: certain, Log: log, Notes: &kv.Mem{}, MaySign: func() error { return nil },
		},
		number: number, writer: make(chan struct{}, 1), grown: make(chan struct{}), locks: map[api.JournalDay][]byte{},
		subtrees: newSubtreeCache(),
	}
	c := &Copy{j}
	if _, err := os.Stat(j.dir()); errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err := errors.Join(j.load(), c.loadLocks()); err != nil {
		return nil, fmt.Errorf("opening the copy of journal %d: %w", number, err)
	}
	return c, nil
}

func (l Limits) withDefaults() Limits {
	if l.Keep <= 0 {
		l.Keep = defaultRetention
	}
	if l.Size <= 0 {
		l.Size = defaultSize
	}
	l.Size = max(l.Size, minSize)
	return l
}

// Number returns the identifying number of the copied journal.
func (c *Copy) Number() uint64 { return c.j.Number() }

// Size returns the number of entries, including pruned ones.
func (c *Copy) Size() uint64 { return c.j.Size() }

// Bytes returns the disk space used by the entries.
func (c *Copy) Bytes() int64 { return c.j.view().bytes() }

// Dir returns the directory that holds the copy's files.
func (c *Copy) Dir() string { return c.j.dir() }

// Last returns the copy's last entries that match f. See [Journal.Last].
func (c *Copy) Last(ctx context.Context, f Filter, before uint64, limit int) ([]api.JournalEntry, error) {
	return c.j.Last(ctx, f, before, limit)
}

// After returns the copy's matching entries starting at number from. See [Journal.After].
func (c *Copy) After(ctx context.Context, f Filter, from uint64, limit int, wait time.Duration) ([]api.JournalEntry, uint64, error) {
	return c.j.After(ctx, f, from, limit, wait)
}

// Close waits for any write in progress and closes the copy.
func (c *Copy) Close() error { return c.j.Close() }

// Root returns the Merkle root of the first size entries.
func (c *Copy) Root(size uint64) (tlog.Hash, error) { return c.j.view().root(size) }

// Add durably appends the entries of p, provided that the resulting Merkle root equals root, which the journal's
// author signed. Entries already present are skipped. p may start beyond the end of the copy only if the copy is
// empty.
func (c *Copy) Add(p Part, root tlog.Hash) (err error) {
	j := c.j
	j.writer <- struct{}{}
	defer func() { <-j.writer }()
	if j.Size() == 0 && p.First > 0 {
		if err := j.beginAt(p); err != nil {
			return err
		}
		defer func() {
			if err != nil && len(j.segments) == 0 {
				j.setRemoved(removal{})
			}
		}()
	}
	v, end := j.view(), p.First+uint64(len(p.Entries))
	switch {
	case p.First > v.size:
		return fmt.Errorf("%w: numbers %d to %d", ErrGone, v.size, p.First-1)
	case end <= v.size:
		return c.checkRoot(v, end, root)
	}
	records := make([]record, 0, end-v.size)
	for _, leaf := range p.Entries[v.size-p.First:] {
		r, err := p.recordOf(leaf)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrOther, err)
		}
		records = append(records, r)
	}
	if err := c.checkRoot(extendedView{v, records}, end, root); err != nil {
		return err
	}
	if err := os.MkdirAll(j.dir(), 0o700); err != nil {
		return err
	}
	if v.removed > 0 && len(v.segments) == 0 { // the hashes in p.Gone are now verified
		if err := j.removed.write(j.dir()); err != nil {
			return err
		}
	}
	if p.Sealed != nil {
		if err := c.saveLock(*p.Sealed); err != nil {
			return err
		}
	}
	if err := j.write(records); err != nil {
		return err
	}
	return c.prune()
}

func (p Part) recordOf(entry []byte) (record, error) {
	if p.Sealed != nil {
		return sealedRecord(p.Sealed.JournalDay, entry)
	}
	e, err := DecodeEntry(entry)
	return record{leaf: entry, hash: tlog.RecordHash(entry), at: e.At.UnixMilli()}, err
}

func (c *Copy) checkRoot(tree tlog.HashReader, size uint64, want tlog.Hash) error {
	got, err := tlog.TreeHash(int64(size), tree)
	if err == nil && got != want {
		err = fmt.Errorf("%w: with %d entries", ErrOther, size)
	}
	return err
}

// beginAt initializes an empty copy of a journal to start at entry number p.First. The Merkle subtree hashes in p.Gone
// replace the earlier entries, which the source has pruned.
func (j *Journal) beginAt(p Part) error {
	places := coveringSubtrees(0, p.First)
	if p.First%blockSize != 0 || len(places) != len(p.Gone) {
		return fmt.Errorf("%w: it cannot begin with entry %d", ErrOther, p.First)
	}
	r := removal{Before: p.First}
	for i, at := range places {
		r.Pieces = append(r.Pieces, prunedHash{at, p.Gone[i]})
	}
	j.setRemoved(r)
	return nil
}

func (j *Journal) setRemoved(r removal) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.removed = r
	j.setPrunedHashes()
}

// extendedView is a journal snapshot plus entries that are not written yet. It is used to check the new Merkle root
// before the entries are stored.
type extendedView struct {
	*view
	pending []record
}

// ReadHashes implements tlog.HashReader.
func (l extendedView) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, n := tlog.SplitStoredHashIndex(index)
		var err error
		if out[i], err = l.hash(treePos{level, uint64(n)}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (l extendedView) hash(p treePos) (tlog.Hash, error) {
	switch {
	case (p.N+1)<<p.Level <= l.size:
		return l.view.hash(p)
	case p.Level == 0:
		return l.pending[p.N-l.size].hash, nil
	}
	left, err := l.hash(treePos{p.Level - 1, 2 * p.N})
	if err != nil {
		return left, err
	}
	right, err := l.hash(treePos{p.Level - 1, 2*p.N + 1})
	return tlog.NodeHash(left, right), err
}

// prune deletes the oldest segments that exceed the limits. Unlike Journal.prune it appends no entry, because a copy
// holds only the author's entries.
func (c *Copy) prune() error {
	j := c.j
	n, _ := j.prunable()
	if n == 0 {
		return nil
	}
	r, v := removal{Before: j.segments[n].first}, j.view()
	for _, p := range coveringSubtrees(0, r.Before) {
		h, err := v.hash(p)
		if err != nil {
			return err
		}
		r.Pieces = append(r.Pieces, prunedHash{p, h})
	}
	defer c.dropLocks()
	return j.dropSegments(n, r)
}

// ListCopies returns the numbers of the journals that have copies in dir.
func ListCopies(dir string) ([]uint64, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var out []uint64
	for _, e := range entries {
		if n, bad := ParseNumber(e.Name()); bad == nil && e.IsDir() {
			out = append(out, n)
		}
	}
	return out, err
}
