package transfers

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// Hourly statistics are sums over all registries. They are stored in the bucket store.Upstream:
//
//	hour/2026-12-21T13  -> HourFigures
const (
	hourKey = "hour/"
	// hourRetention is how long hourly statistics are kept.
	hourRetention = 31 * 24 * time.Hour
)

// HourFigures are the statistics of one hour.
type HourFigures struct {
	api.PullFigures
	// Prefetched is the part of FromPeers that no client asked for, such as for a pin.
	Prefetched int64 `json:"bytes_prefetched,omitempty"`
}

// Add adds the counters of o to f.
func (f *HourFigures) Add(o HourFigures) {
	f.PullFigures.Add(o.PullFigures)
	f.Prefetched += o.Prefetched
}

// addPrefetched counts bytes that this node downloaded without a client's pull.
func (b *Savings) addPrefetched(registry string, s Sources) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.addReceived(registry, dayOf(b.now()), s)
	b.pendingHours.add(b.now(), HourFigures{Prefetched: s.Peers + s.Neighbours})
}

// hourlyFigures are statistics by the start of their hour, in UTC.
type hourlyFigures map[time.Time]HourFigures

func (h hourlyFigures) add(at time.Time, f HourFigures) {
	at = at.UTC().Truncate(time.Hour)
	f.Add(h[at])
	h[at] = f
}

func hourOf(t time.Time) string { return t.UTC().Format("2006-01-02T15") }

// savedHour returns the stored statistics of an hour. A damaged record counts as empty.
func savedHour(tx kv.Txn, hour time.Time) (HourFigures, error) {
	b, err := tx.Get(hourKey + hourOf(hour))
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return HourFigures{}, err
	}
	var f HourFigures
	if json.Unmarshal(b, &f) != nil || min(f.FromPeers, f.FromUpstream, f.Saved, f.Prefetched) < 0 {
		f = HourFigures{}
	}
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
	var expired []string
	for hour := range kv.Keys(tx, hourKey, "") {
		if hour >= oldest {
			break
		}
		expired = append(expired, hour)
	}
	for _, hour := range expired {
		if err := tx.Delete(hourKey + hour); err != nil {
			return err
		}
	}
	return tx.Err()
}

// Hours returns the statistics of n hours, beginning with that of first. They are kept for 31 days.
func (b *Savings) Hours(first time.Time, n int) ([]HourFigures, error) {
	b.flushMu.Lock()
	defer b.flushMu.Unlock()
	all := make([]HourFigures, n)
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
