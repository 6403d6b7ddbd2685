package journalcopies

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/journal"
	"github.com/dockchains/dockchain/node/journal/copies"
)

// HostEntry is an entry in the journal of some machine.
type HostEntry struct {
	Host   string `json:"host"` // your name for the machine's author; "me" is this machine
	Author string `json:"author"`
	journal.Entry
}

// HostEntries is a list of entries of several machines, by time.
type HostEntries struct {
	Entries []HostEntry `json:"entries"`
	// Next is the "from" of the next request: by author and journal, the number after that of the last
	// entry.
	Next copies.Ends `json:"next"`
	// Sealed counts the entries of that time that this node cannot read. An answer to a request with "from" lacks it.
	Sealed []SealedEntries `json:"sealed,omitempty"`
}

// All gives the last entries of this node's journal and of those that are copied here, by
// time, or those behind where a request before ended; then it waits for one.
func (copier *Copier) All(ctx context.Context, own *journal.Journal, f journal.Filter, from copies.Ends, limit int, wait time.Duration) (HostEntries, error) {
	end := time.NewTimer(wait)
	defer end.Stop()
	for {
		grown, all := own.Grown(), []copies.Machine{{Author: copier.deps.Me.ID, Journal: own}}
		var brought <-chan struct{}
		var sealed []SealedEntries
		if k := copier.cfg.Keeper; k != nil {
			brought, all = k.Grown(), append(all, k.Machines()...)
			var err error
			if sealed, err = copier.unlockAll(ctx, f, from == nil); err != nil {
				return HostEntries{}, err
			}
		}
		if from == nil {
			list, ends, err := copies.Last(ctx, all, f, limit)
			return HostEntries{copier.hostEntries(list), ends, sealed}, err
		}
		list, ends, err := copies.After(ctx, all, f, from, limit)
		if err != nil || len(list) > 0 {
			return HostEntries{Entries: copier.hostEntries(list), Next: ends}, err
		}
		from = ends
		select {
		case <-grown:
		case <-brought:
		case <-ctx.Done():
			return HostEntries{}, ctx.Err()
		case <-end.C:
			return HostEntries{Next: from}, nil
		}
	}
}

func (copier *Copier) hostEntries(list []copies.Entry) []HostEntry {
	out := make([]HostEntry, len(list))
	for i, e := range list {
		out[i] = HostEntry{Host: copier.deps.Catalog.NameOf(e.Author), Author: string(e.Author), Entry: e.Entry}
	}
	return out
}
