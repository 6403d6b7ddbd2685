package timestamps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
)

const (
	authorityInterval, calendarInterval = time.Hour, 24 * time.Hour // least time between timestamp requests
	// retryInterval is the delay after a failed request, and between two polls of pending timestamps.
	retryInterval = 20 * time.Minute
	// pendingTTL is how long an OpenTimestamps calendar is polled for a timestamp that awaits Bitcoin confirmation.
	// Giving up is safe, because a later timestamp covers the same log entries.
	pendingTTL = 30 * 24 * time.Hour
)

// jobState is the saved progress of timestamping one log with one service.
type jobState struct {
	Asked   ledger.Checkpoint `json:"asked"`             // last checkpoint that the service accepted
	At      time.Time         `json:"at"`                // time of the last request
	Failed  bool              `json:"failed,omitempty"`  // the last request failed
	Looked  time.Time         `json:"looked,omitzero"`   // when Pending was last polled
	Dated   time.Time         `json:"dated,omitzero"`    // when the last timestamp was stored
	Pending []pendingStamp    `json:"pending,omitempty"` // timestamps requested but not yet stored, oldest first
	// Certificates is the index of the log entry that holds the authority's certificates.
	Certificates uint64    `json:"certificates,omitempty"`
	FailingSince time.Time `json:"failing_since,omitzero"`
	Problem      string    `json:"problem,omitempty"`
}

// pendingStamp is a requested timestamp that is not yet stored in the log or journal.
type pendingStamp struct {
	Of       ledger.Checkpoint `json:"of"`
	Since    time.Time         `json:"since"`
	Stamp    []byte            `json:"stamp,omitempty"`    // the encoded timestamp; nil until a Bitcoin block confirms it
	Promises map[string][]byte `json:"promises,omitempty"` // incomplete timestamps, by calendar URL
}

// A job obtains timestamps for one log from one timestamp service. Other goroutines may read only its snapshot field.
type job struct {
	*Stamper
	target  stampable
	service string
	jobState
	snapshot atomic.Pointer[jobState] // the last saved state, for Status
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
		d.log.Warn("cannot read the state of a timestamp service; starting over", "service", redactURL(service), "err", err)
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
		j.log.Warn("cannot save the state of a timestamp service", "err", err)
	}
	return err == nil
}

// hasElapsed reports whether at least pause has passed since the given time. It is also true if the clock was set back
// by that much.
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
	case ctx.Err() != nil: // shutting down; retry at the next start
		j.jobState = before
	default:
		j.recordResult(err)
	}
	j.save()
}

// recordResult updates the job's failure status and counters with the outcome of a request.
func (j *job) recordResult(err error) {
	if err == nil {
		j.FailingSince, j.Problem = time.Time{}, ""
		return
	}
	if j.Problem = fmt.Sprintf("%.400v", err); j.FailingSince.IsZero() {
		j.FailingSince = j.deps.Clock.Now()
		j.log.Warn("cannot get a timestamp; will retry", "service", redactURL(j.service), "of", j.target.name(), "err", err)
	}
	j.count(j.service, "failed")
}

// finishPending asks the OpenTimestamps calendars whether pending timestamps have reached a Bitcoin block. It stores
// the completed timestamps and drops the obsolete ones.
func (j *job) finishPending(ctx context.Context) {
	var failed error
	began := j.deps.Clock.Now()
	j.Pending = slices.DeleteFunc(slices.Clone(j.Pending), func(p pendingStamp) bool {
		if !j.target.hasPrefix(p.Of) || (j.deps.Clock.SafeNow().Sub(p.Since) > pendingTTL && p.Stamp == nil) {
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
