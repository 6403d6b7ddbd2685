package dating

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
	askAuthority, askCalendars = time.Hour, 24 * time.Hour // at most so often
	// retryAfter is the pause after a failure, and between two looks at what is pending.
	retryAfter = 20 * time.Minute
	// giveUpAfter is how long a calendar's promise is waited for. A later stamp dates the same entries.
	giveUpAfter = 30 * 24 * time.Hour
)

// record is how far one service has dated one log.
type record struct {
	Asked   ledger.Checkpoint `json:"asked"`             // the last one that it has answered about
	At      time.Time         `json:"at"`                // when it was last asked
	Failed  bool              `json:"failed,omitempty"`  // it did not answer then
	Looked  time.Time         `json:"looked,omitzero"`   // at what is pending
	Dated   time.Time         `json:"dated,omitzero"`    // when its last stamp was kept
	Pending []pending         `json:"pending,omitempty"` // the oldest first
	// Certificates is the entry of the log that has the authority's.
	Certificates uint64    `json:"certificates,omitempty"`
	FailingSince time.Time `json:"failing_since,omitzero"`
	Problem      string    `json:"problem,omitempty"`
}

// pending is a stamp that is not kept yet.
type pending struct {
	Of       ledger.Checkpoint `json:"of"`
	Since    time.Time         `json:"since"`
	Stamp    []byte            `json:"stamp,omitempty"`    // encoded; none: calendars have only promised it
	Promises map[string][]byte `json:"promises,omitempty"` // their timestamps, by their URLs
}

// job has one service date one log. Only its own goroutine uses it.
type job struct {
	*Dater
	of      dateable
	service string
	record
	shown atomic.Pointer[record] // as it was saved last
}

func (d *Dater) newJob(of dateable, service string) *job {
	j := &job{Dater: d, of: of, service: service}
	err := d.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(j.key())
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &j.record)
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		d.log.Warn("cannot read what was asked of a service; it is asked again", "service", shown(service), "err", err)
	}
	j.shown.Store(new(j.record))
	return j
}

func (j *job) key() string { return "dating/" + j.of.name() + "/" + shown(j.service) }

func (j *job) save() bool {
	j.shown.Store(new(j.record))
	b, err := json.Marshal(j.record)
	if err == nil {
		err = j.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(j.key(), b) })
	}
	if err != nil {
		j.log.Warn("cannot save what was asked of a service", "err", err)
	}
	return err == nil
}

// hasPassed also holds after the clock was set back by as much.
func (j *job) hasPassed(since time.Time, pause time.Duration) bool {
	return j.Now().Sub(since).Abs() >= pause
}

func (j *job) step(ctx context.Context) {
	pause := askAuthority
	if j.service == Bitcoin {
		pause = askCalendars
	}
	if j.Failed {
		pause = retryAfter
	}
	if j.hasPassed(j.At, pause) {
		if c, said := j.of.newest(); said > 0 && (said > j.Asked.Size || !j.of.beginsWith(j.Asked)) {
			j.ask(ctx, c)
		}
	}
	if len(j.Pending) > 0 && j.hasPassed(j.Looked, retryAfter) {
		j.finish(ctx)
	}
}

func (j *job) ask(ctx context.Context, c ledger.Checkpoint) {
	before := j.record
	if j.At, j.Failed = j.Now(), true; !j.save() {
		return
	}
	p, err := pending{Of: c, Since: j.At}, error(nil)
	if j.service == Bitcoin {
		p.Promises, err = j.submit(ctx, c.Text())
	} else {
		p.Stamp, err = j.askAuthority(ctx, c.Text())
	}
	switch {
	case err == nil:
		j.Asked, j.Failed, j.Pending, j.Looked = c, false, append(j.Pending, p), time.Time{}
		if j.note(nil); p.Stamp == nil {
			j.count(j.service, "pending")
		}
	case ctx.Err() != nil: // the node stops, and asks again at its start
		j.record = before
	default:
		j.note(err)
	}
	j.save()
}

// note records how the service did.
func (j *job) note(err error) {
	if err == nil {
		j.FailingSince, j.Problem = time.Time{}, ""
		return
	}
	if j.Problem = fmt.Sprintf("%.400v", err); j.FailingSince.IsZero() {
		j.FailingSince = j.Now()
		j.log.Warn("cannot get a date; the node tries again", "service", shown(j.service), "of", j.of.name(), "err", err)
	}
	j.count(j.service, "failed")
}

// finish completes what calendars promised, and keeps what is complete.
func (j *job) finish(ctx context.Context) {
	var failed error
	began := j.Now()
	j.Pending = slices.DeleteFunc(slices.Clone(j.Pending), func(p pending) bool {
		if !j.of.beginsWith(p.Of) || j.Certain().Sub(p.Since) > giveUpAfter && p.Stamp == nil {
			return true
		}
		s, err := dated.DecodeStamp(p.Stamp)
		if p.Stamp == nil {
			s, err = j.complete(ctx, p)
		}
		if err == nil {
			j.Certificates, err = j.of.keep(ctx, p.Of, s, j.Certificates)
		}
		if err == nil {
			j.Dated = j.Now()
			j.count(j.service, "dated")
		} else if !errors.Is(err, errNotYet) {
			failed = err
		}
		return err == nil
	})
	if ctx.Err() == nil {
		if j.Looked = began; failed != nil || !j.Failed {
			j.note(failed)
		}
	}
	j.save()
}
