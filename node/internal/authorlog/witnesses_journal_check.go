package authorlog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger/witness"
)

// JournalSeen is the answer of a witness about the journal.
type JournalSeen struct {
	Witness string `json:"witness"` // its name in the policy
	// State is "same", "ahead" (it cosigned more entries than there are here), "different", "unseen"
	// or "no answer".
	State string `json:"state"`
	Size  uint64 `json:"size"` // number of entries that it cosigned
	Why   string `json:"why,omitempty"`
}

// What a witness says of a journal.
const (
	JournalSame      = "same"      // it cosigned these very entries
	JournalAhead     = "ahead"     // it cosigned more than there are here: some are missing
	JournalDifferent = "different" // it cosigned others
	JournalUnseen    = "unseen"    // it has seen nothing of it
	JournalNoAnswer  = "no answer"
)

// IsBad reports whether entries are missing or different here.
func (s JournalSeen) IsBad() bool { return s.State == JournalAhead || s.State == JournalDifferent }

// SignedJournal can be signed as it was at any size.
type SignedJournal interface {
	Size() uint64
	Checkpoint(size uint64) ([]byte, error)
}

// CheckJournal asks each witness what it saw of a journal, and tells it nothing new.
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

// compareJournal asks for the size that a witness has, and then whether it is of these entries.
func compareJournal(ctx context.Context, j SignedJournal, c *witness.Client) JournalSeen {
	size := j.Size()
	for range 8 { // it cosigns more meanwhile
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

// CosignedBy is how many entries at least two witnesses have seen, or one where no other has,
// and how many have seen so many.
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
