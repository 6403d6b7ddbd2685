package copies

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/journal"
)

// Status is how it stands with the copies of one machine.
type Status struct {
	Author  ledger.AuthorID
	Journal uint64 // the newest one; 0: nothing of it has come yet
	Entries uint64 // the number after that of the last one that is here
	// Heard is when the machine was heard of last.
	Heard  time.Time
	Silent bool
	// Wrong is one of the constants, with the time when it was noticed. It stays until the
	// program ends, or the author's journal is what it was.
	Wrong string
	Since time.Time
	// Missed is how many entries made room there before they were copied.
	Missed uint64
}

// recordContact notes a sign of life, and what it showed.
func (k *Keeper) recordContact(a *author, number, have uint64, wrong string, missed uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	log, s := k.cfg.Log.With("author", a.status.Author), &a.status
	now := k.cfg.Now()
	if s.Silent {
		log.Info("a machine whose journal is copied here is back", "silent_for", now.Sub(s.Heard).Round(time.Second))
	}
	s.Heard, s.Silent = now, false
	if have > 0 && wrong == "" {
		s.Journal, s.Entries = number, have
	}
	if missed > 0 {
		s.Missed += missed
		log.Warn("entries of a journal were removed before they were copied, so nobody can check that the rest follows them", "entries", missed)
	}
	if wrong == s.Wrong {
		return
	}
	s.Wrong, s.Since = wrong, now
	switch wrong {
	case Changed:
		log.Warn("a journal that is copied here was changed on its machine: the copy stays, and gets no more entries", "journal", number, "copied", have)
	case Shorter:
		log.Warn("a journal that is copied here lacks entries on its machine, as after restoring an old backup: the copy stays", "journal", number, "copied", have)
	default:
		log.Info("a journal that is copied here matches its copy again", "journal", s.Journal)
	}
}

// List tells of all machines, by author.
func (k *Keeper) List() []Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	var out []Status
	for _, a := range k.authors {
		out = append(out, a.status)
	}
	slices.SortFunc(out, func(a, b Status) int { return cmp.Compare(a.Author, b.Author) })
	return out
}

// Run notices who falls silent, until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	tick := time.NewTicker(min(k.cfg.Silent/4, 30*time.Second))
	defer tick.Stop()
	for {
		k.checkSilence()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (k *Keeper) checkSilence() {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := k.cfg.Now()
	for id, a := range k.authors {
		if !a.status.Silent && now.Sub(a.status.Heard) > k.cfg.Silent {
			a.status.Silent = true
			k.cfg.Log.Warn("a machine whose journal is copied here has fallen silent", "author", id, "heard", a.status.Heard.UTC())
		}
	}
}

// Entry is one of the journal of some machine.
type Entry struct {
	Author ledger.AuthorID
	journal.Entry
}
