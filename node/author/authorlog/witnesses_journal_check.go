package authorlog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
)

// SignedJournal is a journal that can sign a checkpoint for any of its past sizes.
type SignedJournal interface {
	Size() uint64
	Checkpoint(size uint64) ([]byte, error)
}

// CheckJournal compares j with what each witness has cosigned. It does not change the witnesses' state.
func (witnesses *Witnesses) CheckJournal(ctx context.Context, j SignedJournal) []api.JournalSeen {
	out := make([]api.JournalSeen, len(witnesses.Set.Clients))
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
func compareJournal(ctx context.Context, j SignedJournal, c *witness.Client) api.JournalSeen {
	size := j.Size()
	for range 8 { // the witness may cosign more between the requests
		signed, err := j.Checkpoint(size)
		if err != nil {
			return api.JournalSeen{State: api.JournalDifferent, Size: size, Why: err.Error()}
		}
		seen, err := c.Seen(ctx, signed)
		switch {
		case errors.Is(err, witness.ErrFork):
			return api.JournalSeen{State: api.JournalDifferent, Size: size}
		case errors.Is(err, witness.ErrUnknownLog):
			return api.JournalSeen{State: api.JournalUnseen, Why: err.Error()}
		case err != nil:
			return api.JournalSeen{State: api.JournalNoAnswer, Why: err.Error()}
		case seen == 0:
			return api.JournalSeen{State: api.JournalUnseen}
		case seen == size:
			return api.JournalSeen{State: api.JournalSame, Size: size}
		case seen > j.Size():
			return api.JournalSeen{State: api.JournalAhead, Size: seen}
		}
		size = seen
	}
	return api.JournalSeen{State: api.JournalNoAnswer, Size: size, Why: "it grows too fast to be compared"}
}

// CosignedBy returns how many entries of the audit journal at least two witnesses have cosigned, and how many
// witnesses did. If only one witness in seen agrees with the local journal, its size is used.
func CosignedBy(seen []api.JournalSeen) (size uint64, by int) {
	var sizes []uint64
	for _, s := range seen {
		if s.State == api.JournalSame {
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
