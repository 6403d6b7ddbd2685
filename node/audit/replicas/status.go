package replicas

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Status is the replication status of one machine's journal.
type Status struct {
	Author  ledger.AuthorID
	Journal uint64 // ID of the machine's newest journal; 0 if nothing was received yet
	Entries uint64 // number of entries in the local replica, including pruned ones
	// Heard is the time of the last contact with the machine.
	Heard  time.Time
	Silent bool
	// Wrong is [Changed] or [Shorter] if the source machine's journal conflicts with the local replica, and Since is
	// when that was detected. Wrong is cleared on restart, or when the two match again.
	Wrong string
	Since time.Time
	// Missed is the number of entries that the machine pruned before they were copied.
	Missed uint64
}

// recordContact updates a's replication status after a message from its machine, and logs any change. number
// identifies the journal, and have is the number of entries in the local copy. wrong is Changed or Shorter if the two
// conflict. missed counts entries that were pruned before they could be copied.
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
		log.Warn("a journal that is copied here lacks entries on its machine, as after restoring an old backup: the copy stays",
			"journal", number, "copied", have)
	default:
		log.Info("a journal that is copied here matches its copy again", "journal", s.Journal)
	}
}

// List returns the status of every machine, sorted by author.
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

// Run periodically marks machines without recent contact as silent and saves their checkpoints, until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	tick := time.NewTicker(min(k.cfg.Silent/4, 30*time.Second))
	defer tick.Stop()
	for {
		k.checkSilence()
		k.flushSilent()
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

// Entry is a journal entry with the author ID of the machine that wrote it.
type Entry struct {
	Author ledger.AuthorID
	api.JournalEntry
}
