package ledger

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"
)

// tree is a log of hashes made by pushing onto an edge.
type tree struct {
	edge   frontier
	hashes []tlog.Hash
}

func newTree(n int) *tree {
	t := &tree{}
	for range n {
		t.push()
	}
	return t
}

func (t *tree) push() {
	t.hashes = append(t.hashes, t.edge.push(tlog.RecordHash(treeLeaf(int(t.edge.size))))...)
}

func treeLeaf(i int) []byte { return fmt.Appendf(nil, "leaf %d", i) }

func (t *tree) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	var out []tlog.Hash
	for _, i := range indexes {
		out = append(out, t.hashes[i])
	}
	return out, nil
}

func TestFrontierMatchesTlog(t *testing.T) {
	t.Parallel()
	const n = 300
	tr := &tree{}
	edges := []frontier{tr.edge.clone()} // by size
	for range n {
		tr.push()
		edges = append(edges, tr.edge.clone())
	}
	var stored []tlog.Hash
	reader := tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		var out []tlog.Hash
		for _, i := range indexes {
			out = append(out, stored[i])
		}
		return out, nil
	})
	for i := range n {
		hashes, err := tlog.StoredHashes(int64(i), treeLeaf(i), reader)
		if err != nil {
			t.Fatal(err)
		}
		stored = append(stored, hashes...)
	}
	if !slices.Equal(stored, tr.hashes) {
		t.Fatal("push does not complete the hashes that tlog stores")
	}
	for size, then := range edges {
		root, err := tlog.TreeHash(int64(size), tr)
		if err != nil || root != then.root() {
			t.Fatalf("root of %d: %v, want %v: %v", size, then.root(), root, err)
		}
		nodes, err := tr.ReadHashes(frontierIndexes(uint64(size)))
		if err != nil || !slices.Equal(nodes, then.nodes) {
			t.Fatalf("edge of %d is not where edgeIndexes says: %v", size, err)
		}
	}
}

func TestProofOfImpossibleSizes(t *testing.T) {
	t.Parallel()
	for _, size := range []uint64{0, maxLogSize + 1, 1 << 62, 1<<63 - 1, 1 << 63, 1<<64 - 1} {
		if err := checkInclusion(nil, size, tlog.Hash{}, 0, tlog.Hash{}); err == nil {
			t.Errorf("inclusion in a log of %d was accepted", size)
		}
		if err := CheckConsistency(nil, Checkpoint{Size: 1}, Checkpoint{Size: size, Root: tlog.Hash{1}}); err == nil {
			t.Errorf("growth to %d was accepted", size)
		}
	}
}

func FuzzProof(f *testing.F) {
	f.Add(uint64(3), uint64(7), []byte(strings.Repeat("x", 96)))
	f.Add(uint64(0), uint64(1), []byte{})
	f.Fuzz(func(t *testing.T, a, b uint64, raw []byte) {
		var hashes []tlog.Hash
		for len(raw) >= tlog.HashSize && len(hashes) < 100 {
			hashes = append(hashes, tlog.Hash(raw[:tlog.HashSize]))
			raw = raw[tlog.HashSize:]
		}
		root := sha256.Sum256(raw)
		if checkInclusion(hashes, b, root, a, tlog.Hash{}) == nil {
			t.Error("made-up inclusion was accepted")
		}
		if CheckConsistency(hashes, Checkpoint{Size: a, Root: tlog.Hash{}}, Checkpoint{Size: b, Root: root}) == nil {
			t.Error("made-up growth was accepted")
		}
	})
}
