package journal

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// predecessorState tracks the journals that this node had before the current one. It holds the most recent of them,
// the list of all known ones, and the keys of the witnesses that were already asked about the most recent one.
type predecessorState struct {
	api.JournalBefore
	former  []api.JournalBefore
	queried map[string]bool
}

const (
	reasonRestored = "this node was restored from a backup"
	reasonMissing  = "the journal before this one is missing"
)

// predecessorEvent returns the "follows" event that records p as the previous journal.
func (j *Journal) predecessorEvent(p api.JournalBefore) runs.Event {
	why := reasonMissing
	if p.Restored {
		why = reasonRestored
	}
	e := j.selfEvent(Follows, p.Journal, fmt.Sprintf("%s: journal %d, of which witnesses had cosigned %d entries", why, p.Journal, p.Cosigned))
	e.Name = strconv.FormatUint(p.Cosigned, 10)
	return e
}

// Predecessor returns the previous journal, or nil if none is known.
func (j *Journal) Predecessor() *api.JournalBefore {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.predecessors.Journal == 0 {
		return nil
	}
	p := j.predecessors.JournalBefore
	return &p
}

// setPredecessor records that j replaces the journal that the database record m identifies, if any.
func (j *Journal) setPredecessor(m marker) {
	if m.Number != 0 {
		j.predecessors.JournalBefore = api.JournalBefore{Journal: m.Number, Cosigned: m.Cosigned, Restored: !j.cfg.Restored.IsZero(), Time: j.cfg.Now().UTC()}
	}
}

// findPredecessor loads the ID and cosigned size of the journal that this one replaced, from the entries with the
// action "follows". It reads only the first 256 entries. If a later entry raised that size, the node may therefore
// append a duplicate of it when a witness next reports the size.
func (j *Journal) findPredecessor() error {
	v := j.view()
	if v.removed > 0 || len(v.segments) == 0 || v.segments[0].count() == 0 {
		return nil // empty, or old enough to have been pruned
	}
	err := v.readBlock(&v.segments[0], 0, func(_ uint64, r record) error {
		e, err := DecodeEntry(r.leaf)
		number, bad := ParseNumber(e.ID)
		if err != nil || bad != nil || e.Kind != runs.Watch || e.Action != Follows {
			return nil //nolint:nilerr // Verify reports corrupt entries
		}
		cosigned, err := strconv.ParseUint(e.Name, 10, 63)
		if err == nil {
			if j.predecessors.Time.IsZero() {
				j.predecessors.Time = e.At
			}
			j.predecessors.Journal, j.predecessors.Cosigned = number, max(j.predecessors.Cosigned, cosigned)
			j.predecessors.Restored = strings.HasPrefix(e.Why, reasonRestored)
		}
		return nil
	})
	if isGone(err) {
		return nil
	}
	return err
}

// Before returns the ID number of the journal that this one replaced, and how many of its entries are known to be
// cosigned. It returns zeros if there is no such journal, or if the witness identified by key was already asked about
// it.
func (j *Journal) Before(key note.Key) (number, cosigned uint64) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.predecessors.queried[key.String()] {
		return 0, 0
	}
	return j.predecessors.Journal, j.predecessors.Cosigned
}

// NoteBefore records an answer from the witness identified by key. cosigned is how many entries it has cosigned of the
// journal that this one replaced. If that count is the highest so far, NoteBefore appends an entry that states it.
func (j *Journal) NoteBefore(ctx context.Context, key note.Key, cosigned uint64) error {
	j.mu.Lock()
	more := cosigned > j.predecessors.Cosigned
	j.predecessors.Cosigned = max(j.predecessors.Cosigned, cosigned)
	now := j.predecessors.JournalBefore
	if j.predecessors.queried == nil {
		j.predecessors.queried = map[string]bool{}
	}
	j.predecessors.queried[key.String()] = true
	j.mu.Unlock()
	if !more {
		return nil
	}
	return j.Append(ctx, []runs.Event{j.predecessorEvent(now)})
}
