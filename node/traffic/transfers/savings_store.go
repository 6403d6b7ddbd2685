package transfers

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// Daily statistics are stored in the bucket store.Upstream:
//
//	day/2026-12-21/docker.io  -> PullFigures
const (
	dayKey = "day/"
	// maxRegistries limits the registries that get their own statistics record per day.
	maxRegistries = 1000
	// retentionDays is how many days of pull statistics are kept.
	retentionDays = 366
	// maxPruneBatch limits the expired records deleted per transaction.
	maxPruneBatch = 1000
)

var errBadStats = errors.New("invalid statistics record")

// decodeStats parses and validates a stored PullFigures record.
func decodeStats(b []byte) (f api.PullFigures, err error) {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&f); err != nil {
		return api.PullFigures{}, fmt.Errorf("%w: %w", errBadStats, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return api.PullFigures{}, fmt.Errorf("%w: trailing data", errBadStats)
	}
	if min(f.Pulls, f.Asked, f.FromPeers, f.FromNeighbours, f.FromUpstream, f.FromDisk, f.Saved) < 0 {
		return api.PullFigures{}, fmt.Errorf("%w: negative count", errBadStats)
	}
	return f, nil
}

// decodeStatsKey parses DAY/REGISTRY, the database key of a statistics record after the prefix dayKey has been
// removed.
func decodeStatsKey(key string) (statsKey, error) {
	day, registry, ok := strings.Cut(key, "/")
	if _, err := time.Parse(time.DateOnly, day); err != nil || !ok || registry == "" {
		return statsKey{}, fmt.Errorf("%w: %.100q", errBadStats, key)
	}
	return statsKey{day, registry}, nil
}

func (p statsKey) key() string { return dayKey + p.day + "/" + p.registry }

// Flush adds the unsaved statistics to the database.
func (b *Savings) Flush() error {
	b.flushMu.Lock()
	defer b.flushMu.Unlock()
	taken, hours := b.takePending()
	if len(taken) == 0 {
		return nil
	}
	err := b.bucket.Update(func(tx kv.Txn) error {
		w := statsWriter{tx: tx, registries: map[string]int{}}
		for at, f := range taken {
			if err := w.add(at, f); err != nil {
				return err
			}
		}
		if err := hours.save(tx, b.safeNow()); err != nil {
			return err
		}
		return b.prune(tx, w.added)
	})
	if err != nil {
		b.restorePending(taken, hours)
		return fmt.Errorf("saving the pull statistics: %w", err)
	}
	return nil
}

// statsWriter adds pull statistics to the stored daily records within one transaction.
type statsWriter struct {
	tx         kv.Txn
	registries map[string]int // cached number of registries that have a statistics record, by day
	added      bool           // a new record was created
}

func (w *statsWriter) add(at statsKey, f api.PullFigures) error {
	was, err := w.tx.Get(at.key())
	if errors.Is(err, kv.ErrNotFound) {
		if at.registry != OthersLabel && !w.hasCapacity(at.day) {
			return w.add(statsKey{at.day, OthersLabel}, f)
		}
		w.registries[at.day]++
		w.added = true
	} else if err != nil {
		return err
	}
	if old, err := decodeStats(was); err == nil { // a damaged record is overwritten
		f.Add(old)
	}
	b, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return w.tx.Set(at.key(), b)
}

// hasCapacity reports whether day has fewer than maxRegistries records.
func (w *statsWriter) hasCapacity(day string) bool {
	if _, counted := w.registries[day]; !counted {
		for range kv.Keys(w.tx, dayKey+day+"/", "") {
			w.registries[day]++
		}
	}
	return w.registries[day] < maxRegistries
}

// prune deletes daily statistics older than retentionDays. It does nothing unless added is set, meaning that tx has
// created a statistics record.
func (b *Savings) prune(tx kv.Txn, added bool) error {
	if !added {
		return tx.Err()
	}
	oldest := dayOf(b.safeNow().AddDate(0, 0, 1-retentionDays))
	var gone []string
	for key := range kv.Keys(tx, dayKey, "") {
		if key >= oldest || len(gone) == maxPruneBatch {
			break
		}
		gone = append(gone, key)
	}
	for _, key := range gone {
		if err := tx.Delete(dayKey + key); err != nil {
			return err
		}
	}
	return tx.Err()
}
