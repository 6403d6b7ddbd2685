package journal

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Predecessor is the journal before this one.
type Predecessor struct {
	Journal  uint64 `json:"journal,string"` // its number
	Cosigned uint64 `json:"cosigned"`       // number of its entries that witnesses had cosigned
	// The node's data came from a backup, which contains no journal. Otherwise the journal
	// disappeared.
	Restored bool      `json:"restored"`
	Time     time.Time `json:"time"` // when this was noticed
}

// predecessorState is that one, which witnesses were asked about it, by key, and all that are known to have
// gone before.
type predecessorState struct {
	Predecessor
	former  []Predecessor
	queried map[string]bool
}

const (
	reasonRestored = "this node was restored from a backup"
	reasonMissing  = "the journal before this one is missing"
)

// predecessorEvent is the entry that names the journal before.
func (j *Journal) predecessorEvent(p Predecessor) runs.Event {
	why := reasonMissing
	if p.Restored {
		why = reasonRestored
	}
	e := j.selfEvent(Follows, p.Journal, fmt.Sprintf("%s: journal %d, of which witnesses had cosigned %d entries", why, p.Journal, p.Cosigned))
	e.Name = strconv.FormatUint(p.Cosigned, 10)
	return e
}

// Predecessor is the journal that went before this one, nil where none is known.
func (j *Journal) Predecessor() *Predecessor {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.predecessors.Journal == 0 {
		return nil
	}
	p := j.predecessors.Predecessor
	return &p
}

// setPredecessor takes it from what the database remembers.
func (j *Journal) setPredecessor(m marker) {
	if m.Number != 0 {
		j.predecessors.Predecessor = Predecessor{Journal: m.Number, Cosigned: m.Cosigned, Restored: !j.cfg.Restored.IsZero(), Time: j.cfg.Now().UTC()}
	}
}

// findPredecessor reads which one it was out of the first block of entries. What was said of it later
// is said again, once, if a witness is asked again.
func (j *Journal) findPredecessor() error {
	v := j.view()
	if v.removed > 0 || len(v.segments) == 0 || v.segments[0].count() == 0 {
		return nil // witnesses were asked long ago
	}
	err := v.readBlock(&v.segments[0], 0, func(_ uint64, r record) error {
		e, err := DecodeEntry(r.leaf)
		number, bad := ParseNumber(e.ID)
		if err != nil || bad != nil || e.Kind != runs.Watch || e.Action != Follows {
			return nil //nolint:nilerr // Verify tells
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

// Before is the journal that went before this one, and how many of its entries are known to be
// cosigned. 0: there was none, or this witness has been asked.
func (j *Journal) Before(key note.Key) (number, cosigned uint64) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.predecessors.queried[key.String()] {
		return 0, 0
	}
	return j.predecessors.Journal, j.predecessors.Cosigned
}

// NoteBefore keeps what a witness said of it, in an entry if it has seen more than was known.
func (j *Journal) NoteBefore(ctx context.Context, key note.Key, cosigned uint64) error {
	j.mu.Lock()
	more := cosigned > j.predecessors.Cosigned
	j.predecessors.Cosigned = max(j.predecessors.Cosigned, cosigned)
	now := j.predecessors.Predecessor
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
