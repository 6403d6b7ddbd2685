package authorlog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger/witness"
)

// JournalSeen is the result of comparing this node's audit journal with what one witness has cosigned.
type JournalSeen struct {
	Witness string `json:"witness"` // the witness's name in the policy
	// State is "same", "ahead" (it cosigned more entries than there are here), "different", "unseen"
	// or "no answer".
	State string `json:"state"`
	Size  uint64 `json:"size"` // number of entries that the witness cosigned
	Why   string `json:"why,omitempty"`
}

// Values of JournalSeen.State.
const (
	JournalSame      = "same"      // the audit journal entries that the witness cosigned match the local ones
	JournalAhead     = "ahead"     // the witness cosigned audit journal entries that this node lacks
	JournalDifferent = "different" // the witness cosigned other audit journal entries than the local ones
	JournalUnseen    = "unseen"    // the witness does not know the journal
	JournalNoAnswer  = "no answer"
)

// IsBad reports whether the local journal lacks entries that the witness has cosigned, or has different ones.
func (s JournalSeen) IsBad() bool { return s.State == JournalAhead || s.State == JournalDifferent }

// SignedJournal is a journal that can sign a checkpoint for any of its past sizes.
type SignedJournal interface {
	Size() uint64
	Checkpoint(size uint64) ([]byte, error)
}

// CheckJournal compares j with what each witness has cosigned. It does not change the witnesses' state.
func (witnesses *Witnesses) CheckJournal(ctx context.Context, j SignedJournal) []JournalSeen {
	out := make([]JournalSeen, len(witnesses.Set.Clients))
	if j.Size() == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, cosignTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, c := range witnesses.Set.Clients {
		wg.Go(func() {
			out[i] = compareJournal(ctx, j, c)
			out[i].Witness = witnesses.nameOf(c)
		})
	}
	wg.Wait()
	return out
}

func (witnesses *Witnesses) nameOf(c *witness.Client) string {
	for _, w := range witnesses.deps.Validator.Rule.Policy.Witnesses {
		if w.Key == c.Key() {
			return w.Name
		}
	}
	return c.Key().Name
}

// compareJournal asks a witness for its cosigned size of j, then checks that the root hash at that size matches.
func compareJournal(ctx context.Context, j SignedJournal, c *witness.Client) JournalSeen {
	size := j.Size()
	for range 8 { // the witness may cosign more between the requests
		signed, err := j.Checkpoint(size)
		if err != nil {
			return JournalSeen{State: JournalDifferent, Size: size, Why: err.Error()}
		}
		seen, err := c.Seen(ctx, signed)
		switch {
		case errors.Is(err, witness.ErrFork):
			return JournalSeen{State: JournalDifferent, Size: size}
		case errors.Is(err, witness.ErrUnknownLog):
			return JournalSeen{State: JournalUnseen, Why: err.Error()}
		case err != nil:
			return JournalSeen{State: JournalNoAnswer, Why: err.Error()}
		case seen == 0:
			return JournalSeen{State: JournalUnseen}
		case seen == size:
			return JournalSeen{State: JournalSame, Size: size}
		case seen > j.Size():
			return JournalSeen{State: JournalAhead, Size: seen}
		}
		size = seen
	}
	return JournalSeen{State: JournalNoAnswer, Size: size, Why: "it grows too fast to be compared"}
}

// CosignedBy returns how many entries of the audit journal at least two witnesses have cosigned, and how many
// witnesses did. If only one witness in seen agrees with the local journal, its size is used.
func CosignedBy(seen []JournalSeen) (size uint64, by int) {
	var sizes []uint64
	for _, s := range seen {
		if s.State == JournalSame {
			sizes = append(sizes, s.Size)
		}
	}
	if len(sizes) == 0 {
		return 0, 0
	}
	slices.SortFunc(sizes, func(a, b uint64) int { return cmp.Compare(b, a) })
	size = sizes[min(1, len(sizes)-1)]
	for _, s := range sizes {
		if s >= size {
			by++
		}
	}
	return size, by
}
