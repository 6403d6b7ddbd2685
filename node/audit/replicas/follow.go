package replicas

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
)

// Machine is a readable journal, either local or a copy, with the author ID of the machine that wrote it.
type Machine struct {
	Author  ledger.AuthorID
	Journal interface {
		Number() uint64
		Size() uint64
		Last(ctx context.Context, f journal.Filter, before uint64, limit int) ([]api.JournalEntry, error)
		After(ctx context.Context, f journal.Filter, from uint64, limit int, wait time.Duration) ([]api.JournalEntry, uint64, error)
	}
}

func (m Machine) key() string {
	return string(m.Author) + "/" + strconv.FormatUint(m.Journal.Number(), 10)
}

// Machines returns a Machine for each stored copy. An author has several if its journal was restarted or the copy has
// gaps.
func (k *Keeper) Machines() (out []Machine) {
	for _, a := range k.all() {
		a.mu.Lock()
		for _, p := range a.copies {
			out = append(out, Machine{a.status.Author, p})
		}
		a.mu.Unlock()
	}
	return out
}

func (k *Keeper) all() []*author {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Collect(maps.Values(k.authors))
}

// Grown returns a channel that is closed when any copy next receives entries.
func (k *Keeper) Grown() <-chan struct{} {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.grown == nil {
		k.grown = make(chan struct{})
	}
	return k.grown
}

func (k *Keeper) wake() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.grown != nil {
		close(k.grown)
		k.grown = nil
	}
}

// Last returns the newest limit entries across all journals that match f, sorted by time, and a cursor at the
// journals' current ends.
func Last(ctx context.Context, all []Machine, f journal.Filter, limit int) (out []Entry, ends api.JournalEnds, err error) {
	ends = api.JournalEnds{}
	for _, m := range all {
		size := m.Journal.Size()
		if size == 0 {
			continue
		}
		ends[m.key()] = max(size, ends[m.key()])
		list, err := m.Journal.Last(ctx, f, size, limit)
		if err != nil {
			return nil, nil, err
		}
		out = newest(append(out, m.of(list)...), limit)
	}
	return out, ends, nil
}

func (m Machine) of(list []api.JournalEntry) []Entry {
	out := make([]Entry, len(list))
	for i, e := range list {
		out[i] = Entry{m.Author, e}
	}
	return out
}

// After returns the entries of all journals that match f, sorted by time. It starts at the per-journal positions in
// from, and returns the positions for the next call as ends. limit is divided evenly among the machines, so a busy one
// cannot crowd out the rest.
func After(ctx context.Context, all []Machine, f journal.Filter, from api.JournalEnds, limit int) (out []Entry, ends api.JournalEnds, err error) {
	ends = api.JournalEnds{}
	each := max(1, limit/max(1, len(all)))
	more := map[string]bool{}
	for _, m := range all {
		key := m.key()
		if _, begun := ends[key]; !begun {
			ends[key] = from[key]
		}
		if more[key] || m.Journal.Size() <= ends[key] {
			continue
		}
		list, next, err := m.Journal.After(ctx, f, ends[key], each, 0)
		if err != nil {
			return nil, nil, err
		}
		out = append(out, m.of(list)...)
		ends[key], more[key] = next, len(list) == each
	}
	return newest(out, len(out)), ends, nil
}

// newest sorts list by time and returns its last limit entries.
func newest(list []Entry, limit int) []Entry {
	slices.SortStableFunc(list, func(a, b Entry) int { return a.At.Compare(b.At) })
	return slices.Clone(list[max(0, len(list)-limit):])
}
