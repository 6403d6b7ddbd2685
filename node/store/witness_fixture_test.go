package store

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/witness"
)

// twins are two histories of one author, as long as each other, for a witness to
// be asked about.
type twins struct {
	author ledger.AuthorID
	logs   [2]*ledger.Ledger
	signed [2][][]byte // checkpoints by size
}

func newTwins(t testing.TB, key uint64, size int) *twins {
	t.Helper()
	tw := &twins{}
	k := ledgertest.Key(key)
	for i := range tw.logs {
		l := ledger.New(ledger.NewMem(), "test")
		tw.author = ledgertest.Author(t, l, k)
		first, err := l.Head(tw.author)
		if err != nil {
			t.Fatal(err)
		}
		tw.logs[i], tw.signed[i] = l, [][]byte{nil, first.Checkpoint}
		for n := 2; n <= size; n++ {
			p := ledgertest.Append(t, l, tw.author, k, fmt.Sprint("twin", i), "1", n)
			tw.signed[i] = append(tw.signed[i], p.Checkpoint)
		}
	}
	return tw
}

func (tw *twins) witness(t testing.TB, s witness.Store) *witness.Witness {
	t.Helper()
	w, err := witness.New(witness.Config{Name: "w", Key: ledgertest.Key(98), Logs: witness.Authors(tw.logs[0]), Store: s})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func (tw *twins) origin() string { return ledger.Origin("test", tw.author) }

// ask has a witness cosign one of the twins at a size, which it has cosigned at
// another.
func (tw *twins) ask(ctx context.Context, w *witness.Witness, twin int, old, size uint64) error {
	r := witness.Request{Old: old, Checkpoint: tw.signed[twin][size]}
	if old > 0 && old < size {
		proof, err := tw.logs[twin].ProveConsistency(ctx, tw.author, old, size)
		if err != nil {
			return err
		}
		r.Proof = proof
	}
	_, err := w.AddCheckpoint(ctx, r)
	return err
}

// remembers wants that a witness which cosigned one twin at a size cosigns
// nothing less of it, and nothing else.
func (tw *twins) remembers(t testing.TB, s witness.Store, told uint64) {
	t.Helper()
	r, err := s.Record(t.Context(), tw.origin())
	if err != nil || r.Size < told {
		t.Fatalf("a cosignature of %d entries was given, %d are on record, %v", told, r.Size, err)
	}
	if r.Size < 2 {
		return // the twins begin alike
	}
	w := tw.witness(t, s)
	if err := tw.ask(t.Context(), w, 1, r.Size, r.Size); !errors.Is(err, witness.ErrFork) {
		t.Errorf("the other history: %v, want ErrFork", err)
	}
	if err := tw.ask(t.Context(), w, 0, r.Size-1, r.Size-1); !errors.Is(err, witness.ErrStale) {
		t.Errorf("less than it cosigned: %v, want ErrStale", err)
	}
	if r.Size+1 == uint64(len(tw.signed[1])) {
		return // there is no more of them
	}
	if err := tw.ask(t.Context(), w, 1, r.Size, r.Size+1); !errors.Is(err, witness.ErrInconsistent) {
		t.Errorf("the other history, longer: %v, want ErrInconsistent", err)
	}
}
