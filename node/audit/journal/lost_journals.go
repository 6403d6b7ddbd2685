package journal

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// maxFormer is the maximum number of earlier journals that are remembered.
const maxFormer = 256

// AskJournals returns a signed query that asks a witness which of this author's journals it has cosigned.
func (j *Journal) AskJournals(to note.Key) ([]byte, error) {
	key, err := j.cfg.Signer()
	if err != nil {
		return nil, fmt.Errorf("asking for journals: %w", err)
	}
	return witness.AskJournals(j.cfg.Origin, to, j.cfg.Now(), key)
}

// Lost returns the journals that a witness has cosigned, listed in known, but that are missing on this machine. It
// skips the journal that the current one directly replaced, and journals whose absence is explained by a restore or by
// the retention period.
func (j *Journal) Lost(known []witness.KnownJournal) (out []api.JournalLost) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	for _, k := range known {
		if k.Size == 0 || k.Number == j.number || k.Number == j.predecessors.Journal || j.cfg.Now().Sub(k.Time) > j.cfg.Keep {
			continue
		}
		l := api.JournalLost{Journal: k.Number, Cosigned: k.Size, Last: k.Time}
		if i := j.predecessors.find(k.Number); i >= 0 {
			if j.predecessors.former[i].Restored {
				continue
			}
			l.Noticed = j.predecessors.former[i].Time
		}
		if _, err := os.Stat(filepath.Join(j.cfg.Dir, strconv.FormatUint(k.Number, 10))); errors.Is(err, fs.ErrNotExist) {
			out = append(out, l)
		}
	}
	return out
}

func (b *predecessorState) find(number uint64) int {
	return slices.IndexFunc(b.former, func(p api.JournalBefore) bool { return p.Journal == number })
}

// NoteKnown takes the list of this author's journals that a witness has cosigned. It appends a "lost" entry for each
// one that is missing on this machine and not yet recorded, and returns how many entries it appended.
func (j *Journal) NoteKnown(ctx context.Context, known []witness.KnownJournal) (int, error) {
	var events []runs.Event
	for _, l := range j.Lost(known) {
		if p := (api.JournalBefore{Journal: l.Journal, Cosigned: l.Cosigned, Time: j.cfg.Now().UTC()}); j.addFormer(p) {
			e := j.selfEvent(Lost, l.Journal, fmt.Sprintf(
				"a journal is missing: number %d, of which witnesses had cosigned %d entries, the last on %s",
				l.Journal, l.Cosigned, l.Last.Format(time.RFC3339)))
			e.Name = strconv.FormatUint(l.Cosigned, 10)
			events = append(events, e)
		}
	}
	if len(events) == 0 {
		return 0, nil
	}
	if err := j.Append(ctx, events); err != nil {
		j.removeFormer(events)
		return 0, err
	}
	j.cosigned.mu.Lock()
	defer j.cosigned.mu.Unlock()
	return len(events), j.writeMarker()
}

// addFormer adds p to the list of earlier journals, and reports whether it was new.
func (j *Journal) addFormer(p api.JournalBefore) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.predecessors.find(p.Journal) >= 0 {
		return false
	}
	j.predecessors.former = lastFormer(append(slices.Clone(j.predecessors.former), p))
	return true
}

func lastFormer(all []api.JournalBefore) []api.JournalBefore { return all[max(0, len(all)-maxFormer):] }

// removeFormer removes the journals that events report as lost from the list of this node's earlier journals. It is
// called if the events could not be appended.
func (j *Journal) removeFormer(events []runs.Event) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.predecessors.former = slices.DeleteFunc(slices.Clone(j.predecessors.former), func(p api.JournalBefore) bool {
		return slices.ContainsFunc(events, func(e runs.Event) bool { return e.ID == strconv.FormatUint(p.Journal, 10) })
	})
}

// writeMarker saves the journal's number and cosigned size to the database, which backups include. The caller holds
// j.cosigned.mu.
func (j *Journal) writeMarker() error {
	j.mu.RLock()
	m := marker{Number: j.number, Cosigned: j.cosigned.size(), Restored: j.cfg.Restored, Former: j.predecessors.former}
	j.mu.RUnlock()
	return m.write(j.cfg.Notes)
}
