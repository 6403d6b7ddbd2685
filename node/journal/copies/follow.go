package copies

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/journal"
)

// Machine is a journal of one, as it is read: its own, or a copy.
type Machine struct {
	Author  ledger.AuthorID
	Journal interface {
		Number() uint64
		Size() uint64
		Last(ctx context.Context, f journal.Filter, before uint64, limit int) ([]journal.Entry, error)
		After(ctx context.Context, f journal.Filter, from uint64, limit int, wait time.Duration) ([]journal.Entry, uint64, error)
	}
}

// Ends say how far journals were read: the number after that of the last entry, by author and number
// of the journal, as "bafkrei…/5577006791947779410".
type Ends map[string]uint64

func (m Machine) key() string {
	return string(m.Author) + "/" + strconv.FormatUint(m.Journal.Number(), 10)
}

// Machines are those whose journals are copied here. One has several where its journal began anew,
// or lacks entries in between.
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

// Grown is closed when something has come since the call.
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

// Last gives the last entries of all machines that a filter lets through, by time, and where their
// journals ended then.
func Last(ctx context.Context, all []Machine, f journal.Filter, limit int) (out []Entry, ends Ends, err error) {
	ends = Ends{}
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

func (m Machine) of(list []journal.Entry) []Entry {
	out := make([]Entry, len(list))
	for i, e := range list {
		out[i] = Entry{m.Author, e}
	}
	return out
}

// After gives entries behind those ends, by time, and where to go on. Each machine has its turn: of
// one to which much happened the rest comes with the next call.
func After(ctx context.Context, all []Machine, f journal.Filter, from Ends, limit int) (out []Entry, ends Ends, err error) {
	ends = Ends{}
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

// newest sorts entries by time, and keeps the last ones.
func newest(list []Entry, limit int) []Entry {
	slices.SortStableFunc(list, func(a, b Entry) int { return a.At.Compare(b.At) })
	return slices.Clone(list[max(0, len(list)-limit):])
}
