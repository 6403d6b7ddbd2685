package timestamps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/node/kv"
)

const (
	authorityInterval, calendarInterval = time.Hour, 24 * time.Hour // at most so often
	// retryInterval is the pause after a failure, and between two looks at what is pending.
	retryInterval = 20 * time.Minute
	// pendingTTL is how long a calendar's promise is waited for. A later stamp dates the same entries.
	pendingTTL = 30 * 24 * time.Hour
)

// jobState is how far one service has dated one log.
type jobState struct {
	Asked   ledger.Checkpoint `json:"asked"`             // the last one that it has answered about
	At      time.Time         `json:"at"`                // when it was last asked
	Failed  bool              `json:"failed,omitempty"`  // it did not answer then
	Looked  time.Time         `json:"looked,omitzero"`   // at what is pending
	Dated   time.Time         `json:"dated,omitzero"`    // when its last stamp was kept
	Pending []pendingStamp    `json:"pending,omitempty"` // the oldest first
	// Certificates is the entry of the log that has the authority's.
	Certificates uint64    `json:"certificates,omitempty"`
	FailingSince time.Time `json:"failing_since,omitzero"`
	Problem      string    `json:"problem,omitempty"`
}

// pendingStamp is a stamp that is not kept yet.
type pendingStamp struct {
	Of       ledger.Checkpoint `json:"of"`
	Since    time.Time         `json:"since"`
	Stamp    []byte            `json:"stamp,omitempty"`    // encoded; none: calendars have only promised it
	Promises map[string][]byte `json:"promises,omitempty"` // their timestamps, by their URLs
}

// job has one service date one log. Only its own goroutine uses it.
type job struct {
	*Stamper
	target  stampable
	service string
	jobState
	snapshot atomic.Pointer[jobState] // as it was saved last
}

func (d *Stamper) newJob(of stampable, service string) *job {
	j := &job{Stamper: d, target: of, service: service}
	err := d.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(j.key())
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &j.jobState)
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		d.log.Warn("cannot read what was asked of a service; it is asked again", "service", redactURL(service), "err", err)
	}
	j.snapshot.Store(new(j.jobState))
	return j
}

func (j *job) key() string { return "dating/" + j.target.name() + "/" + redactURL(j.service) }

func (j *job) save() bool {
	j.snapshot.Store(new(j.jobState))
	b, err := json.Marshal(j.jobState)
	if err == nil {
		err = j.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(j.key(), b) })
	}
	if err != nil {
		j.log.Warn("cannot save what was asked of a service", "err", err)
	}
	return err == nil
}

// hasElapsed also holds after the clock was set back by as much.
func (j *job) hasElapsed(since time.Time, pause time.Duration) bool {
	return j.deps.Clock.Now().Sub(since).Abs() >= pause
}

func (j *job) step(ctx context.Context) {
	pause := authorityInterval
	if j.service == Bitcoin {
		pause = calendarInterval
	}
	if j.Failed {
		pause = retryInterval
	}
	if j.hasElapsed(j.At, pause) {
		if c, said := j.target.latest(); said > 0 && (said > j.Asked.Size || !j.target.hasPrefix(j.Asked)) {
			j.request(ctx, c)
		}
	}
	if len(j.Pending) > 0 && j.hasElapsed(j.Looked, retryInterval) {
		j.finishPending(ctx)
	}
}

func (j *job) request(ctx context.Context, c ledger.Checkpoint) {
	before := j.jobState
	if j.At, j.Failed = j.deps.Clock.Now(), true; !j.save() {
		return
	}
	p, err := pendingStamp{Of: c, Since: j.At}, error(nil)
	if j.service == Bitcoin {
		p.Promises, err = j.submit(ctx, c.Text())
	} else {
		p.Stamp, err = j.requestFromAuthority(ctx, c.Text())
	}
	switch {
	case err == nil:
		j.Asked, j.Failed, j.Pending, j.Looked = c, false, append(j.Pending, p), time.Time{}
		if j.recordResult(nil); p.Stamp == nil {
			j.count(j.service, "pending")
		}
	case ctx.Err() != nil: // the node stops, and asks again at its start
		j.jobState = before
	default:
		j.recordResult(err)
	}
	j.save()
}

// recordResult records how the service did.
func (j *job) recordResult(err error) {
	if err == nil {
		j.FailingSince, j.Problem = time.Time{}, ""
		return
	}
	if j.Problem = fmt.Sprintf("%.400v", err); j.FailingSince.IsZero() {
		j.FailingSince = j.deps.Clock.Now()
		j.log.Warn("cannot get a date; the node tries again", "service", redactURL(j.service), "of", j.target.name(), "err", err)
	}
	j.count(j.service, "failed")
}

// finishPending completes what calendars promised, and keeps what is complete.
func (j *job) finishPending(ctx context.Context) {
	var failed error
	began := j.deps.Clock.Now()
	j.Pending = slices.DeleteFunc(slices.Clone(j.Pending), func(p pendingStamp) bool {
		if !j.target.hasPrefix(p.Of) || j.deps.Clock.SafeNow().Sub(p.Since) > pendingTTL && p.Stamp == nil {
			return true
		}
		s, err := dated.DecodeStamp(p.Stamp)
		if p.Stamp == nil {
			s, err = j.upgrade(ctx, p)
		}
		if err == nil {
			j.Certificates, err = j.target.saveStamp(ctx, p.Of, s, j.Certificates)
		}
		if err == nil {
			j.Dated = j.deps.Clock.Now()
			j.count(j.service, "dated")
		} else if !errors.Is(err, errPending) {
			failed = err
		}
		return err == nil
	})
	if ctx.Err() == nil {
		if j.Looked = began; failed != nil || !j.Failed {
			j.recordResult(failed)
		}
	}
	j.save()
}
