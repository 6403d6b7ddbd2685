package authorlog

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger/witness"
)

// KnownJournals returns this author's journals that any witness has cosigned, each with the largest reported size.
// Witnesses that fail or do not support the request are skipped.
func (witnesses *Witnesses) KnownJournals(ctx context.Context, j JournalQuerySigner) []witness.KnownJournal {
	ctx, cancel := context.WithTimeout(ctx, cosignTimeout)
	defer cancel()
	var mu sync.Mutex
	all := map[uint64]witness.KnownJournal{}
	var wg sync.WaitGroup
	for _, c := range witnesses.Set.Clients {
		wg.Go(func() {
			known, err := queryKnownJournals(ctx, j, c)
			if err != nil {
				witnesses.log.Debug("cannot list the journals known to a witness", "witness", c.Key().Name, "err", err)
			}
			mu.Lock()
			defer mu.Unlock()
			for _, k := range known {
				if before := all[k.Number]; before.Size > k.Size || (before.Size == k.Size && before.Time.After(k.Time)) {
					continue
				}
				all[k.Number] = k
			}
		})
	}
	wg.Wait()
	return slices.SortedFunc(maps.Values(all), func(a, b witness.KnownJournal) int { return a.Time.Compare(b.Time) })
}

func queryKnownJournals(ctx context.Context, j JournalQuerySigner, c *witness.Client) ([]witness.KnownJournal, error) {
	question, err := j.AskJournals(c.Key())
	if err != nil {
		return nil, err
	}
	return c.Journals(ctx, question)
}
