package journal

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// markerKey is the database key of the marker that identifies this node's journal. Backups include the database, but
// not the journal.
const markerKey = "journal"

// marker is the database record that identifies the node's current journal.
type marker struct {
	Number   uint64 `json:"number"`
	Cosigned uint64 `json:"cosigned"` // number of entries that a witness had cosigned when this was saved
	// Restored is when the data directory was restored from a backup, as known when the journal was created
	// (Config.Restored).
	Restored time.Time `json:"restored,omitzero"`
	// Former lists earlier journals, which witnesses may still remember.
	Former []api.JournalBefore `json:"former,omitempty"`
}

func readMarker(b kv.Bucket) (n marker, err error) {
	err = b.View(func(tx kv.Txn) error {
		raw, err := tx.Get(markerKey)
		if errors.Is(err, kv.ErrNotFound) {
			return nil
		}
		if err == nil {
			err = json.Unmarshal(raw, &n)
		}
		return err
	})
	return n, err
}

func (n marker) write(b kv.Bucket) error {
	raw, err := json.Marshal(n)
	if err != nil {
		return err
	}
	return b.Update(func(tx kv.Txn) error { return tx.Set(markerKey, raw) })
}

// create starts a new journal. If there was a previous journal, it returns the initial record that names it.
func (j *Journal) create() ([]record, error) {
	before, err := readMarker(j.cfg.Notes)
	if err != nil {
		return nil, err
	}
	former := before.Former
	if before.Number != 0 {
		former = lastFormer(append(former, api.JournalBefore{
			Journal:  before.Number,
			Cosigned: before.Cosigned,
			Restored: !j.cfg.Restored.IsZero(),
			Time:     j.cfg.Now().UTC(),
		}))
	}
	number := newNumber()
	j.mu.Lock()
	j.number = number
	dir := j.dir()
	j.mu.Unlock()
	err = os.MkdirAll(dir, 0o700)
	if err == nil {
		err = errors.Join(durable.SyncDir(j.cfg.Dir), durable.SyncDir(filepath.Dir(j.cfg.Dir)))
	}
	if err == nil {
		err = marker{Number: number, Restored: j.cfg.Restored, Former: former}.write(j.cfg.Notes)
	}
	if err != nil {
		j.mu.Lock()
		j.number = 0
		j.mu.Unlock()
		return nil, errors.Join(err, removeIfExists(dir))
	}
	j.mu.Lock()
	j.setPredecessor(before)
	j.predecessors.former = former
	j.mu.Unlock()
	if before.Number == 0 {
		return nil, nil
	}
	return encodeRecords([]runs.Event{j.predecessorEvent(j.predecessors.JournalBefore)})
}
