package transfers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// The intervals at which the list of pulls and the savings statistics are saved. A crash loses at most one interval.
const (
	pullsFlushInterval   = time.Second
	savingsFlushInterval = 10 * time.Second
)

// loadPulls loads the saved list of pulls. Pulls that were running when the node stopped were not saved.
func (t *Transfers) loadPulls() error {
	p := t.PullList
	if err := p.recent.load(t.deps.Store.Upstream()); err != nil {
		return err
	}
	return t.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for _, b := range tx.Each(pullKey, "") {
			r, err := DecodePull(b)
			if err != nil {
				t.log.Warn("cannot read a saved pull", "err", err)
				continue
			}
			p.list = append(p.list, restoredPull(r))
			p.nextID = max(p.nextID, r.ID+1)
		}
		slices.SortFunc(p.list, func(a, b *TrackedPull) int { return cmp.Compare(a.ID, b.ID) })
		p.importNames()
		return tx.Err()
	})
}

// restoredPull converts a record saved before a restart to a TrackedPull. A client's later requests can join that pull
// only if the image is from another registry. For other images, the saved name does not identify the repository.
func restoredPull(r api.PullRecord) *TrackedPull {
	o := &TrackedPull{
		PullRecord:      r,
		restored:        true,
		last:            r.Started,
		Failed:          r.State == api.PullFailed,
		upstreamCounted: r.FromUpstream > 0,
	}
	if ref, err := upstream.ParseRef(r.Name); err == nil {
		o.repo = ref.Name()
	}
	o.registry = RegistryOf(o.repo)
	if r.Digest != "" {
		o.countedDay = dayOf(r.Started)
	}
	return o
}

// DecodePull parses a stored PullRecord.
func DecodePull(b []byte) (api.PullRecord, error) {
	var r api.PullRecord
	if err := json.Unmarshal(b, &r); err != nil {
		return r, err
	}
	if r.ID == 0 {
		return r, errors.New("the pull record has no ID")
	}
	return r, nil
}

func pullKeyOf(id uint64) string { return fmt.Sprintf("%s%020d", pullKey, id) }

// flushLoop periodically saves the list of pulls and the savings statistics, until ctx ends.
func (t *Transfers) flushLoop(ctx context.Context) {
	tick, sums := time.NewTicker(pullsFlushInterval), time.NewTicker(savingsFlushInterval)
	defer tick.Stop()
	defer sums.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			t.PullList.sampleProgress()
			t.FlushPulls()
		case <-sums.C:
			t.flushSavings()
			t.PullList.recent.expire(t.deps.Clock.SafeNow())
		}
	}
}

func (t *Transfers) flushSavings() {
	if err := t.Savings.Flush(); err != nil {
		t.log.Warn("cannot save the pull statistics yet", "err", err)
	}
}

// Flush saves the list of pulls and the savings statistics now.
func (t *Transfers) Flush() {
	t.FlushPulls()
	t.flushSavings()
}

// FlushPulls saves the finished pulls that have changed since the last call.
func (t *Transfers) FlushPulls() {
	p := t.PullList
	p.mu.Lock()
	now := p.now()
	var changed []api.PullRecord
	for _, o := range p.list {
		if p.dirty[o.ID] && o.State != api.PullRunning {
			changed = append(changed, o.record(now))
			delete(p.dirty, o.ID)
		}
	}
	p.mu.Unlock()
	// Pulls that left the list are saved as recent images before their records are deleted.
	if err := p.recent.flush(t.deps.Store.Upstream()); err != nil {
		t.log.Debug("cannot save the recent images yet", "err", err)
	}
	if len(changed) == 0 {
		return
	}
	err := t.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		for _, r := range changed {
			b, err := json.Marshal(r)
			if err != nil {
				return err
			}
			if err := tx.Set(pullKeyOf(r.ID), b); err != nil {
				return err
			}
			if r.ID > MaxPulls {
				if err := tx.Delete(pullKeyOf(r.ID - MaxPulls)); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		t.log.Warn("cannot save the list of pulls", "err", err)
	}
}
