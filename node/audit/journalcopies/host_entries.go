package journalcopies

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/replicas"
)

// HostEntry is a journal entry together with the machine that recorded it.
type HostEntry struct {
	Host   string `json:"host"` // your name for the machine's author; "me" is this machine
	Author string `json:"author"`
	journal.Entry
}

// HostEntries is a list of journal entries from several machines, sorted by time.
type HostEntries struct {
	Entries []HostEntry `json:"entries"`
	// Next is the cursor to pass as "from" in the next request. It holds the next entry number for each author and
	// journal.
	Next replicas.Ends `json:"next"`
	// Sealed counts the encrypted entries in the time range that this node cannot read. It is omitted if the request
	// has "from".
	Sealed []SealedEntries `json:"sealed,omitempty"`
	// Periods describes the time range for each journal. It is omitted if the request has "from", or no range.
	Periods []HostPeriod `json:"periods,omitempty"`
}

// HostPeriod holds what one machine's events within a time range do not show.
type HostPeriod struct {
	Host string `json:"host"`
	journal.Period
}

// Periods describes f's time range for this node's journal and for each copy, as far as All has unlocked it. live says
// that this node is recording events.
func (copier *Copier) Periods(
	ctx context.Context, own *journal.Journal, f journal.Filter, live bool,
) (all []HostPeriod, err error) {
	p, err := own.Period(ctx, f, live)
	if p != nil {
		all = append(all, HostPeriod{copier.deps.Catalog.NameOf(copier.deps.Me.ID), *p})
	}
	if err != nil || copier.cfg.Keeper == nil {
		return all, err
	}
	for _, h := range copier.cfg.Keeper.Held("") {
		if p, err = h.Period(ctx, f); err != nil {
			return nil, err
		}
		if p != nil {
			all = append(all, HostPeriod{copier.deps.Catalog.NameOf(h.Author), *p})
		}
	}
	return all, nil
}

// All returns entries from this node's journal and its copies of other journals, sorted by time. If from is nil, it
// returns the latest entries. Otherwise it returns those after the cursor from, blocking up to wait if there are none.
func (copier *Copier) All(ctx context.Context, own *journal.Journal, f journal.Filter, from replicas.Ends, limit int, wait time.Duration) (HostEntries, error) {
	end := time.NewTimer(wait)
	defer end.Stop()
	for {
		grown, all := own.Grown(), []replicas.Machine{{Author: copier.deps.Me.ID, Journal: own}}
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
			list, ends, err := replicas.Last(ctx, all, f, limit)
			return HostEntries{Entries: copier.hostEntries(list), Next: ends, Sealed: sealed}, err
		}
		list, ends, err := replicas.After(ctx, all, f, from, limit)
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

func (copier *Copier) hostEntries(list []replicas.Entry) []HostEntry {
	out := make([]HostEntry, len(list))
	for i, e := range list {
		out[i] = HostEntry{Host: copier.deps.Catalog.NameOf(e.Author), Author: string(e.Author), Entry: e.Entry}
	}
	return out
}
