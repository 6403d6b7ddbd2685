package transfers

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/kv"
)

// Hourly statistics are sums over all registries. They are stored in the bucket store.Upstream:
//
//	hour/2026-12-21T13  -> PullFigures
const (
	hourKey = "hour/"
	// hourRetention is how long hourly statistics are kept.
	hourRetention = 48 * time.Hour
)

// hourlyFigures are statistics by the start of their hour, in UTC.
type hourlyFigures map[time.Time]PullFigures

func (h hourlyFigures) add(at time.Time, f PullFigures) {
	at = at.UTC().Truncate(time.Hour)
	f.Add(h[at])
	h[at] = f
}

func hourOf(t time.Time) string { return t.UTC().Format("2006-01-02T15") }

// savedHour returns the stored statistics of an hour. A damaged record counts as empty.
func savedHour(tx kv.Txn, hour time.Time) (PullFigures, error) {
	b, err := tx.Get(hourKey + hourOf(hour))
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return PullFigures{}, err
	}
	f, _ := decodeStats(b)
	return f, nil
}

// save adds h to the stored statistics, and deletes those that have expired by now.
func (h hourlyFigures) save(tx kv.Txn, now time.Time) error {
	for hour, f := range h {
		sum, err := savedHour(tx, hour)
		if err != nil {
			return err
		}
		sum.Add(f)
		b, err := json.Marshal(sum)
		if err != nil {
			return err
		}
		if err := tx.Set(hourKey+hourOf(hour), b); err != nil {
			return err
		}
	}
	oldest := hourOf(now.Add(-hourRetention))
	for _, hour := range slices.Collect(kv.Keys(tx, hourKey, "")) {
		if hour >= oldest {
			break
		}
		if err := tx.Delete(hourKey + hour); err != nil {
			return err
		}
	}
	return tx.Err()
}

// Hours returns the statistics of n hours, beginning with that of first. They are kept for two days.
func (b *Savings) Hours(first time.Time, n int) ([]PullFigures, error) {
	b.flushMu.Lock()
	defer b.flushMu.Unlock()
	all := make([]PullFigures, n)
	err := b.bucket.View(func(tx kv.Txn) (err error) {
		for i := range all {
			hour := first.UTC().Truncate(time.Hour).Add(time.Duration(i) * time.Hour)
			if all[i], err = savedHour(tx, hour); err != nil {
				return err
			}
			b.mu.Lock()
			all[i].Add(b.pendingHours[hour])
			b.mu.Unlock()
		}
		return nil
	})
	return all, err
}
