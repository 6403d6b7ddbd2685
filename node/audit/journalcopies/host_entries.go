package journalcopies

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/replicas"
)

// Periods describes f's time range for this node's journal and for each copy, as far as All has unlocked it. live says
// that this node is recording events.
func (copier *Copier) Periods(
	ctx context.Context, own *journal.Journal, f journal.Filter, live bool,
) (all []api.HostPeriod, err error) {
	p, err := own.Period(ctx, f, live)
	if p != nil {
		all = append(all, api.HostPeriod{Host: copier.deps.Catalog.NameOf(copier.deps.Me.ID), JournalPeriod: *p})
	}
	if err != nil || copier.cfg.Keeper == nil {
		return all, err
	}
	for _, h := range copier.cfg.Keeper.Held("") {
		if p, err = h.Period(ctx, f); err != nil {
			return nil, err
		}
		if p != nil {
			all = append(all, api.HostPeriod{Host: copier.deps.Catalog.NameOf(h.Author), JournalPeriod: *p})
		}
	}
	return all, nil
}

// All returns entries from this node's journal and its copies of other journals, sorted by time. If from is nil, it
// returns the latest entries. Otherwise it returns those after the cursor from, blocking up to wait if there are none.
func (copier *Copier) All(ctx context.Context, own *journal.Journal, f journal.Filter, from api.JournalEnds, limit int, wait time.Duration) (api.HostEntries, error) {
	end := time.NewTimer(wait)
	defer end.Stop()
	for {
		grown, all := own.Grown(), []replicas.Machine{{Author: copier.deps.Me.ID, Journal: own}}
		var brought <-chan struct{}
		var sealed []api.SealedEntries
		if k := copier.cfg.Keeper; k != nil {
			brought, all = k.Grown(), append(all, k.Machines()...)
			var err error
			if sealed, err = copier.unlockAll(ctx, f, from == nil); err != nil {
				return api.HostEntries{}, err
			}
		}
		if from == nil {
			list, ends, err := replicas.Last(ctx, all, f, limit)
			return api.HostEntries{Entries: copier.hostEntries(list), Next: ends, Sealed: sealed}, err
		}
		list, ends, err := replicas.After(ctx, all, f, from, limit)
		if err != nil || len(list) > 0 {
			return api.HostEntries{Entries: copier.hostEntries(list), Next: ends}, err
		}
		from = ends
		select {
		case <-grown:
		case <-brought:
		case <-ctx.Done():
			return api.HostEntries{}, ctx.Err()
		case <-end.C:
			return api.HostEntries{Next: from}, nil
		}
	}
}

func (copier *Copier) hostEntries(list []replicas.Entry) []api.HostEntry {
	out := make([]api.HostEntry, len(list))
	for i, e := range list {
		out[i] = api.HostEntry{Host: copier.deps.Catalog.NameOf(e.Author), Author: string(e.Author), JournalEntry: e.JournalEntry}
	}
	return out
}
