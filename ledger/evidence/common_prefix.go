package evidence

import (
	"bytes"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Common proves where two conflicting versions of a log diverge: their first Size entries have the Merkle root Root,
// and the next entry differs. In each array, [0] is for the version in Proof.Proved and [1] for the other.
type Common struct {
	Size   uint64
	Root   tlog.Hash
	Growth [2][]tlog.Hash // consistency proofs from Root to the root of each version of the log
	Leaves [2]tlog.Hash   // hash of the entry at index Size in each version of the log
	Proofs [2][]tlog.Hash // inclusion proofs of Leaves
}

// verify checks that the logs of two verified checkpoints have exactly c.Size entries in common.
func (c *Common) verify(sides [2]ledger.Checkpoint) error {
	if c.Leaves[0] == c.Leaves[1] {
		return fmt.Errorf("%w: entry %d is the same", ErrNoFork, c.Size)
	}
	for i, side := range sides {
		if c.Size == 0 || c.Size >= side.Size {
			return fmt.Errorf("%w: %d entries in common with a log of %d", ErrMalformed, c.Size, side.Size)
		}
		if err := ledger.CheckConsistency(c.Growth[i], ledger.Checkpoint{Size: c.Size, Root: c.Root}, side); err != nil {
			return err
		}
		if err := tlog.CheckRecord(c.Proofs[i], int64(side.Size), side.Root, int64(c.Size), c.Leaves[i]); err != nil {
			return fmt.Errorf("%w: of entry %d", ledger.ErrBadProof, c.Size)
		}
	}
	return nil
}

// history is one version of a log, given by its size and tree hashes.
type history struct {
	tlog.HashReader
	size uint64
}

func (h history) leaf(index uint64) (tlog.Hash, error) {
	hashes, err := h.ReadHashes([]int64{tlog.StoredHashIndex(0, int64(index))})
	if err != nil {
		return tlog.Hash{}, err
	}
	return hashes[0], nil
}

// findCommon proves the common prefix of two histories that are known to match below index from. It returns nil if one
// is a prefix of the other.
func findCommon(from uint64, sides [2]history) (*Common, error) {
	for at := from; at < min(sides[0].size, sides[1].size); at++ {
		c := &Common{Size: at}
		for i, side := range sides {
			var err error
			if c.Leaves[i], err = side.leaf(at); err != nil {
				return nil, err
			}
		}
		if c.Leaves[0] == c.Leaves[1] {
			continue
		}
		if at == 0 {
			return nil, nil
		}
		return c, c.prove(sides)
	}
	return nil, nil
}

func (c *Common) prove(sides [2]history) error {
	var err error
	if c.Root, err = tlog.TreeHash(int64(c.Size), sides[0]); err != nil {
		return err
	}
	for i, side := range sides {
		if c.Growth[i], err = tlog.ProveTree(int64(side.size), int64(c.Size), side); err != nil {
			return err
		}
		if c.Proofs[i], err = tlog.ProveRecord(int64(side.size), int64(c.Size), side); err != nil {
			return err
		}
	}
	return nil
}

// succession compares the key changes in a and b, which come from two conflicting versions of an author's log.
// superseded is true if one version has all key changes of the other and more, which makes it the valid one. final is
// true if their key changes conflict, so the fork can never be resolved.
func succession(a, b *ledger.Proved) (superseded, final bool) {
	ours, theirs := keyEvents(a), keyEvents(b)
	for i := range min(len(ours), len(theirs)) {
		if ours[i].Index != theirs[i].Index || !bytes.Equal(ours[i].Entry, theirs[i].Entry) {
			return false, true
		}
	}
	return len(ours) != len(theirs), false
}

// keyEvents returns the entries in p that change the author's keys, in log order. That includes p's own entry if it
// changes them.
func keyEvents(p *ledger.Proved) []ledger.KeyEvent {
	out := []ledger.KeyEvent{}
	isEvent := false
	if e, err := ledger.DecodeEntry(p.Author(), p.Index, p.Entry); err == nil {
		isEvent = isKeyEvent(e)
	}
	for _, event := range p.KeyEvents {
		if isEvent && event.Index > p.Index {
			out, isEvent = append(out, ledger.KeyEvent{Index: p.Index, Entry: p.Entry}), false
		}
		out = append(out, event)
	}
	if isEvent {
		out = append(out, ledger.KeyEvent{Index: p.Index, Entry: p.Entry})
	}
	return out
}

func isKeyEvent(e *ledger.Entry) bool {
	switch e.Statement.(type) {
	case *ledger.Rotate, *ledger.Recover, *ledger.Retire:
		return true
	}
	return false
}
