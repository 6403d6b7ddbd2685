package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/bits"
	"path/filepath"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/typed"
)

// treePos identifies the Merkle subtree over the 2^Level entries that start at N·2^Level.
type treePos struct {
	Level int    `json:"level"`
	N     uint64 `json:"n"`
}

// prunedHash is a subtree hash that is retained in place of pruned entries.
type prunedHash struct {
	treePos
	Hash tlog.Hash `json:"hash"`
}

// removal is the content of the file "removed", which records the pruned prefix of a journal.
type removal struct {
	Before uint64       `json:"before"` // number of the first entry that is kept
	Pieces []prunedHash `json:"pieces"`
}

const (
	removedFile = "removed"
	maxRemoval  = 1 << 20 // size limit of the file that records pruned entries, in bytes
	maxLevel    = 62
)

func decodeRemoval(b []byte) (removal, error) {
	var r removal
	if err := json.Unmarshal(b, &r); err != nil {
		return r, fmt.Errorf("%w: %w", errBadFile, err)
	}
	for _, p := range r.Pieces {
		if p.Level < 0 || p.Level > maxLevel || p.N >= 1<<(maxLevel-p.Level) {
			return r, fmt.Errorf("%w: invalid tree position", errBadFile)
		}
	}
	if r.Before%blockSize != 0 || r.Before > 1<<maxLevel {
		return r, fmt.Errorf("%w: entries before %d", errBadFile, r.Before)
	}
	return r, nil
}

func readRemoval(dir string) (removal, error) {
	b, err := typed.ReadFile(filepath.Join(dir, removedFile), maxRemoval)
	if errors.Is(err, fs.ErrNotExist) {
		return removal{}, nil
	}
	if err != nil {
		return removal{}, err
	}
	return decodeRemoval(b)
}

func (r removal) write(dir string) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return writeSynced(filepath.Join(dir, removedFile), b)
}

// coveringSubtrees returns the maximal complete subtrees that exactly cover the entries [from, to).
func coveringSubtrees(from, to uint64) []treePos {
	var out []treePos
	for from < to {
		level := min(bits.TrailingZeros64(from), bits.Len64(to-from)-1)
		out = append(out, treePos{level, from >> level})
		from += 1 << level
	}
	return out
}

// view is a snapshot of a journal that can be read without locking.
type view struct {
	dir          string
	segments     []segment
	removed      uint64 // entries below this number were pruned
	prunedHashes map[treePos]tlog.Hash
	size         uint64
	subtrees     *subtreeCache
	ciphers      ciphers
}

// subtreeCache caches the hashes of subtrees that span several blocks. They never change.
type subtreeCache = lru.LRU[treePos, tlog.Hash]

func newSubtreeCache() *subtreeCache { return lru.New[treePos, tlog.Hash](maxSubtrees) }

// maxSubtrees is the capacity of a subtreeCache, more than a typical journal needs. Recomputing the hashes takes
// milliseconds.
const maxSubtrees = 1 << 16

// segmentOf returns the segment that contains entry n, or nil.
func (v *view) segmentOf(n uint64) *segment {
	i, found := slices.BinarySearchFunc(v.segments, n, func(s segment, n uint64) int {
		switch {
		case s.first > n:
			return 1
		case s.next() <= n:
			return -1
		}
		return 0
	})
	if !found {
		return nil
	}
	return &v.segments[i]
}

// hash returns the hash of the complete subtree at p.
func (v *view) hash(p treePos) (tlog.Hash, error) {
	if h, ok := v.prunedHashes[p]; ok {
		return h, nil
	}
	first := p.N << p.Level
	s := v.segmentOf(first)
	switch {
	case p.Level > blockBits:
		return v.subtree(p)
	case s == nil:
		return tlog.Hash{}, fmt.Errorf("%w: number %d", ErrGone, first)
	case p.Level == blockBits && first-s.first < uint64(len(s.blocks))*blockSize:
		return s.blocks[(first-s.first)/blockSize].hash, nil
	}
	leaves, err := v.leaves(s, first)
	at := int(first % blockSize)
	if err == nil && at+1<<p.Level > len(leaves) {
		err = fmt.Errorf("%w: number %d", ErrNoEntry, first+1<<p.Level-1)
	}
	if err != nil {
		return tlog.Hash{}, err
	}
	return foldHashes(leaves[at : at+1<<p.Level]), nil
}

// subtree computes and caches the hash of a subtree that spans several blocks.
func (v *view) subtree(p treePos) (tlog.Hash, error) {
	if h, ok := v.subtrees.Get(p); ok {
		return h, nil
	}
	left, err := v.hash(treePos{p.Level - 1, 2 * p.N})
	if err != nil {
		return left, err
	}
	right, err := v.hash(treePos{p.Level - 1, 2*p.N + 1})
	if err != nil {
		return right, err
	}
	h := tlog.NodeHash(left, right)
	v.subtrees.Set(p, h)
	return h, nil
}

// leaves returns the leaf hashes of the block that contains entry n.
func (v *view) leaves(s *segment, n uint64) ([]tlog.Hash, error) {
	k := int((n - s.first) / blockSize)
	if k == len(s.blocks) {
		return s.tail, nil
	}
	var out []tlog.Hash
	err := v.readBlock(s, k, func(_ uint64, r record) error {
		out = append(out, r.hash)
		return nil
	})
	if err == nil && len(out) != blockSize {
		err = fmt.Errorf("%w: %s lacks entries", errBadFile, segmentName(s.first))
	}
	return out, err
}

// ReadHashes implements tlog.HashReader.
func (v *view) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, n := tlog.SplitStoredHashIndex(index)
		var err error
		if out[i], err = v.hash(treePos{level, uint64(n)}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// root returns the Merkle root of the first size entries.
func (v *view) root(size uint64) (tlog.Hash, error) { return tlog.TreeHash(int64(size), v) }
