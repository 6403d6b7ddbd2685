package ledger

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"golang.org/x/mod/sumdb/tlog"
)

// inclusion is the claim that a leaf is entry Index of a log.
type inclusion struct {
	Index uint64      `json:"index"`
	Size  uint64      `json:"size"`
	Leaf  tlog.Hash   `json:"leaf"`
	Root  tlog.Hash   `json:"root"`
	Proof []tlog.Hash `json:"proof"`
}

func (c inclusion) ours() error { return checkInclusion(c.Proof, c.Size, c.Root, c.Index, c.Leaf) }

func (c inclusion) theirs() error {
	return proof.VerifyInclusion(rfc6962.DefaultHasher, c.Index, c.Size, c.Leaf[:], slicesOf(c.Proof), c.Root[:])
}

// growth is the claim that a log began as an older one.
type growth struct {
	Older     uint64      `json:"older"`
	OlderRoot tlog.Hash   `json:"older_root"`
	Newer     uint64      `json:"newer"`
	NewerRoot tlog.Hash   `json:"newer_root"`
	Proof     []tlog.Hash `json:"proof"`
}

func (c growth) ours() error {
	return CheckConsistency(c.Proof, Checkpoint{Size: c.Older, Root: c.OlderRoot}, Checkpoint{Size: c.Newer, Root: c.NewerRoot})
}

func (c growth) theirs() error {
	if c.Older == 0 {
		return errors.New("about an empty log nothing can be proven") // they take it for the beginning of every other
	}
	return proof.VerifyConsistency(rfc6962.DefaultHasher, c.Older, c.Newer, slicesOf(c.Proof), c.OlderRoot[:], c.NewerRoot[:])
}

func slicesOf(hashes []tlog.Hash) [][]byte {
	out := [][]byte{}
	for _, h := range hashes {
		out = append(out, h[:])
	}
	return out
}

func (t *tree) root(tb testing.TB, size uint64) tlog.Hash {
	tb.Helper()
	root, err := tlog.TreeHash(int64(size), t)
	if err != nil {
		tb.Fatal(err)
	}
	return root
}

func (t *tree) inclusion(tb testing.TB, index, size uint64) inclusion {
	tb.Helper()
	p, err := tlog.ProveRecord(int64(size), int64(index), t)
	if err != nil {
		tb.Fatal(err)
	}
	return inclusion{index, size, tlog.RecordHash(treeLeaf(int(index))), t.root(tb, size), p}
}

func (t *tree) growth(tb testing.TB, older, newer uint64) growth {
	tb.Helper()
	p, err := tlog.ProveTree(int64(newer), int64(older), t)
	if err != nil {
		tb.Fatal(err)
	}
	return growth{older, t.root(tb, older), newer, t.root(tb, newer), p}
}

// claim is what a proof is said to prove.
type claim interface {
	ours() error
	theirs() error
}

// change is a claim that differs from a true one in one thing, and is wrong. Only of a tree
// that is a little larger or smaller may the same proof be right too.
type change struct {
	claim
	what string
	open bool
}

func appendChange[C claim](to []change, c C, what string, edit func(*C)) []change {
	changed := c
	if edit(&changed); reflect.DeepEqual(c, changed) {
		return to // as the root and the leaf of a log of one entry, swapped
	}
	return append(to, change{changed, what, what == "a longer log" || what == "a shorter log"})
}

func (c inclusion) changes(r *rand.Rand) []change {
	var out []change
	add := func(what string, edit func(*inclusion)) { out = appendChange(out, c, what, edit) }
	add("the next place", func(c *inclusion) { c.Index++ })
	add("the place before", func(c *inclusion) { c.Index-- })
	add("a place near by", func(c *inclusion) { c.Index ^= 2 })
	add("a place beyond", func(c *inclusion) { c.Index = c.Size })
	add("a longer log", func(c *inclusion) { c.Size++ })
	add("a shorter log", func(c *inclusion) { c.Size-- })
	add("twice the log", func(c *inclusion) { c.Size *= 2 })
	add("half the log", func(c *inclusion) { c.Size /= 2 })
	add("no log", func(c *inclusion) { c.Size = 0 })
	add("another leaf", func(c *inclusion) { c.Leaf = randomHash(r) })
	add("no leaf", func(c *inclusion) { c.Leaf = tlog.Hash{} })
	add("another root", func(c *inclusion) { c.Root = randomHash(r) })
	add("no root", func(c *inclusion) { c.Root = tlog.Hash{} })
	add("the root of nothing", func(c *inclusion) { c.Root = (&frontier{}).root() })
	add("leaf and root swapped", func(c *inclusion) { c.Leaf, c.Root = c.Root, c.Leaf })
	for what, hashes := range changedHashes(r, c.Proof, c.Leaf, c.Root) {
		add(what, func(c *inclusion) { c.Proof = hashes })
	}
	return out
}

func (c growth) changes(r *rand.Rand) []change {
	var out []change
	add := func(what string, edit func(*growth)) { out = appendChange(out, c, what, edit) }
	add("an entry more before", func(c *growth) { c.Older++ })
	add("an entry less before", func(c *growth) { c.Older-- })
	add("another size before", func(c *growth) { c.Older ^= 2 })
	add("nothing before", func(c *growth) { c.Older = 0 })
	add("a longer log", func(c *growth) { c.Newer++ })
	add("a shorter log", func(c *growth) { c.Newer-- })
	add("twice the log", func(c *growth) { c.Newer *= 2 })
	add("half the log", func(c *growth) { c.Newer /= 2 })
	add("no log", func(c *growth) { c.Newer = 0 })
	add("another root before", func(c *growth) { c.OlderRoot = randomHash(r) })
	add("another root", func(c *growth) { c.NewerRoot = randomHash(r) })
	add("the root of nothing before", func(c *growth) { c.OlderRoot = (&frontier{}).root() })
	add("the root of nothing", func(c *growth) { c.NewerRoot = (&frontier{}).root() })
	add("roots swapped", func(c *growth) { c.OlderRoot, c.NewerRoot = c.NewerRoot, c.OlderRoot })
	add("sizes swapped", func(c *growth) { c.Older, c.Newer = c.Newer, c.Older })
	for what, hashes := range changedHashes(r, c.Proof, c.OlderRoot, c.NewerRoot) {
		add(what, func(c *growth) { c.Proof = hashes })
	}
	return out
}

// changedHashes yields other hashes than those of a proof: with a bit turned over, one
// missing, two swapped or one too many, which may be one of its own or of the claim.
func changedHashes(r *rand.Rand, proof []tlog.Hash, claimed ...tlog.Hash) iter.Seq2[string, []tlog.Hash] {
	return func(yield func(string, []tlog.Hash) bool) {
		for i := range proof {
			flipped, swapped := slices.Clone(proof), slices.Clone(proof)
			flipped[i][r.IntN(tlog.HashSize)] ^= 1 << r.IntN(8)
			swapped[i], swapped[0] = swapped[0], swapped[i]
			if !yield(fmt.Sprintf("a bit of hash %d", i), flipped) || i > 0 && !yield(fmt.Sprintf("hashes 0 and %d swapped", i), swapped) ||
				!yield(fmt.Sprintf("without hash %d", i), slices.Delete(slices.Clone(proof), i, i+1)) {
				return
			}
		}
		if len(proof) > 0 && !yield("no hashes", nil) {
			return
		}
		more := slices.Concat(claimed, []tlog.Hash{{}, randomHash(r)}, proof[:min(1, len(proof))])
		for i, h := range more {
			for _, at := range []int{0, r.IntN(len(proof) + 1), len(proof)} {
				if !yield(fmt.Sprintf("hash %d of %d others inserted at %d", i, len(more), at), slices.Insert(slices.Clone(proof), at, h)) {
					return
				}
			}
		}
	}
}

func randomHash(r *rand.Rand) tlog.Hash {
	var h tlog.Hash
	for i := range h {
		h[i] = byte(r.Uint32())
	}
	return h
}

// agree wants a proof and all changes of it to be judged as another implementation does.
func agree(t *testing.T, c claim, changes []change) {
	t.Helper()
	if err := errors.Join(c.ours(), c.theirs()); err != nil {
		t.Errorf("%+v is refused: %v", c, err)
	}
	for _, changed := range changes {
		ours, theirs := changed.ours(), changed.theirs()
		switch {
		case (ours == nil) != (theirs == nil):
			t.Errorf("%+v with %s: ours %v, theirs %v", c, changed.what, ours, theirs)
		case ours == nil && !changed.open:
			t.Errorf("%+v with %s is accepted", c, changed.what)
		case ours != nil && !errors.Is(ours, ErrBadProof):
			t.Errorf("%+v with %s: %v, want ErrBadProof", c, changed.what, ours)
		}
	}
}

// Verification of valid and corrupted proofs agrees with transparency-dev. The test is exhaustive for small trees, and
// samples larger ones, including sizes near powers of two.
func TestProofsMatchTransparencyDev(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(6962, 9162))
	const small, large = 24, 1<<16 + 2
	tr := newTree(large)
	check := func(index, size uint64) {
		in, grown := tr.inclusion(t, index, size), tr.growth(t, index+1, size)
		agree(t, in, in.changes(r))
		agree(t, grown, grown.changes(r))
		newer := Checkpoint{Size: size, Root: in.Root}
		if err := CheckInclusion(in.Proof, newer, index, treeLeaf(int(index))); err != nil {
			t.Errorf("entry %d of %d: %v", index, size, err)
		}
		if err := CheckInclusion(in.Proof, newer, index, treeLeaf(int(index+1))); !errors.Is(err, ErrBadProof) {
			t.Errorf("the next entry than %d of %d: %v, want ErrBadProof", index, size, err)
		}
		if t.Failed() {
			t.FailNow()
		}
	}
	for size := uint64(1); size <= small; size++ {
		for index := range size {
			check(index, size)
		}
	}
	var sizes []uint64
	for power := uint64(32); power < large; power *= 2 {
		sizes = append(sizes, power-1, power, power+1, min(large, power+1+r.Uint64N(power-1)))
	}
	for _, size := range sizes {
		for _, index := range []uint64{0, r.Uint64N(size), size/2 - 1, size / 2, size - 2, size - 1} {
			check(index, size)
		}
	}
}

// No consistency proof from an empty log is accepted.
func TestGrowthFromNothing(t *testing.T) {
	t.Parallel()
	tr := newTree(3)
	nothing := tr.root(t, 0)
	for newer := range uint64(4) {
		for _, root := range []tlog.Hash{nothing, tr.root(t, newer), {}, {1}} {
			for _, hashes := range [][]tlog.Hash{nil, {root}, {nothing}, {tr.root(t, newer), nothing}} {
				for _, c := range []growth{{0, nothing, newer, root, hashes}, {0, root, newer, root, hashes}, {newer, root, 0, nothing, hashes}} {
					if err := c.ours(); !errors.Is(err, ErrBadProof) {
						t.Errorf("%+v: %v, want ErrBadProof", c, err)
					}
				}
			}
		}
	}
}

// Tree hashes and proofs match the golden values.
func TestGoldenProofs(t *testing.T) {
	t.Parallel()
	tr := newTree(257)
	var proofs struct {
		Inclusion []inclusion `json:"inclusion"`
		Growth    []growth    `json:"growth"`
	}
	for _, at := range [][2]uint64{{0, 1}, {2, 3}, {1, 5}, {0, 8}, {5, 8}, {255, 257}, {256, 257}} {
		c := tr.inclusion(t, at[0], at[1])
		agree(t, c, nil)
		proofs.Inclusion = append(proofs.Inclusion, c)
	}
	for _, at := range [][2]uint64{{1, 1}, {2, 5}, {6, 7}, {1, 8}, {6, 8}, {255, 257}, {256, 257}} {
		c := tr.growth(t, at[0], at[1])
		agree(t, c, nil)
		proofs.Growth = append(proofs.Growth, c)
	}
	got, err := json.MarshalIndent(proofs, "", "\t")
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "proofs.json", append(got, '\n'))
}
