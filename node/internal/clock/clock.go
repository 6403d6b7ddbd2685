// Package clock tells how far the clock of the machine can be relied on, so that nothing is deleted
// because it jumped.
//
// A clock can be years ahead for some seconds, until a time server has mended it; a laptop sleeps for
// a week; a board without a battery begins in 1970. From within, a jump that is wrong looks like one
// that makes up for a sleep. So a jump ahead is in doubt at first. What goes by age sees only the
// time that is certain: what seems old after a jump waits. The jump is believed when the clock has
// gone on from there for a sixteenth of it, at most a week. An hour is enough where others say the same;
// it is not less, as they may be on the same machine, with the same clock.
//
// What was believed last is in the database, for a clock can also be wrong when the node starts:
//
//	clock  ->  {"believed":"2026-12-21T14:00:00Z"}
package clock

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/kv"
)

const (
	// tolerance is how far a clock may be corrected without being in doubt.
	tolerance = time.Minute
	// A jump is believed after a part of it that is one in probationDivisor, within these bounds.
	probationDivisor           = 16
	minProbation, maxProbation = 10 * time.Minute, 7 * 24 * time.Hour
	agreedProbation            = time.Hour // at most, where others say the same
	// queryInterval is how often others are asked for their time while this one is in doubt.
	queryInterval = time.Minute
	// saveInterval is how often the time is written down: a crash puts so much of it in doubt.
	saveInterval = time.Hour
	// minLoggedSkew is how much has to be in doubt for a word in the log: more than a night.
	minLoggedSkew = 24 * time.Hour

	recordKey = "clock"
	maxRecord = 1 << 10 // bytes
)

// Clock compares the clock of the machine with the time that has gone by. Its methods may be called
// concurrently.
type Clock struct {
	wall      func() time.Time
	monotonic func() time.Duration // since some moment; no correction changes it
	bucket    kv.Bucket
	log       *slog.Logger

	mu        sync.Mutex
	trusted   time.Time // on the clock, when steady was at
	trustedAt time.Duration
	skew      skew
}

// skew is another time than was to be expected, to which the clock went.
type skew struct {
	offset    time.Duration // 0: there is none
	stableFor time.Duration // for which the clock has gone on from there
	agreed    bool          // others said the same last
}

// isAccepted reports whether the clock has gone on for long enough.
func (d skew) isAccepted() bool {
	needed := min(max(d.offset.Abs()/probationDivisor, minProbation), maxProbation)
	if d.agreed {
		needed = min(needed, agreedProbation)
	}
	return d.stableFor >= needed
}

// record is what the database has.
type record struct {
	Believed time.Time     `json:"believed"`
	Ahead    time.Duration `json:"ahead,omitempty"` // of that, when it was written
	Proof    time.Duration `json:"proof,omitempty"`
}

// Open goes on from what is written down, else from when something was written last; zero: never.
func Open(notes kv.Bucket, last time.Time, log *slog.Logger) (*Clock, error) {
	began := time.Now()
	return open(func() time.Time { return time.Now().Round(0) }, func() time.Duration { return time.Since(began) }, notes, last, log)
}

func open(wall func() time.Time, steady func() time.Duration, notes kv.Bucket, last time.Time, log *slog.Logger) (*Clock, error) {
	c := &Clock{wall: wall, monotonic: steady, bucket: notes, log: log, trusted: last, trustedAt: steady()}
	if last.IsZero() {
		c.trusted = wall()
	}
	var raw []byte
	err := notes.View(func(tx kv.Txn) (err error) {
		raw, err = tx.Get(recordKey)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) { // it is written down at once, for the power may fail any time
		if err := c.Close(); err != nil {
			log.Debug("the time is not written down", "err", err)
		}
		return c, nil
	}
	if err != nil {
		return nil, err
	}
	if r, err := decodeRecord(raw); err != nil {
		log.Warn("cannot read when the node last stopped", "err", err)
	} else {
		c.trusted, c.skew = r.Believed, skew{offset: r.Ahead, stableFor: r.Proof}
	}
	return c, nil
}

func decodeRecord(b []byte) (r record, err error) {
	if len(b) > maxRecord {
		return r, errors.New("a time of too many bytes")
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return r, err
	}
	if r.Believed.IsZero() || r.Proof < 0 {
		return r, errors.New("no time")
	}
	return r, nil
}

// Doubt is how much of the time on the clock may not have gone by.
func (c *Clock) Doubt() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(0, c.check())
}

// IsOff reports whether the clock is at another time than was to be expected, or at one before this
// program was written.
func (c *Clock) IsOff() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.check() != 0 || c.wall().Before(written)
}

var written = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// check compares the clock with what was to be expected, and tells how far ahead it is; negative is
// behind. The caller holds mu.
func (c *Clock) check() time.Duration {
	now, steady := c.wall(), c.monotonic()
	lived := steady - c.trustedAt
	ahead := now.Sub(c.trusted) - lived
	if ahead.Abs() <= tolerance {
		c.trusted, c.trustedAt, c.skew = now, steady, skew{}
		return 0
	}
	c.trusted, c.trustedAt = c.trusted.Add(lived), steady
	more := ahead - c.skew.offset
	if c.skew.offset == 0 || more < -tolerance || more > max(tolerance, 2*c.skew.offset.Abs()) {
		c.skew = skew{offset: ahead} // it went to yet another time
		return ahead
	}
	// A laptop that sleeps every night while the weeks before are in doubt is at no other time.
	c.skew.offset = ahead
	if c.skew.stableFor += lived; c.skew.isAccepted() {
		c.trusted, c.skew = now, skew{}
		return 0
	}
	return ahead
}

// Heard takes in what time it is for others, as for a witness who has just cosigned something. Where they
// are nearer to what was to be expected, the clock is not believed for having gone on.
func (c *Clock) Heard(theirs time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.check() == 0 {
		return
	}
	now := c.wall()
	since := theirs.Sub(c.trusted) // the machine may have been off or asleep for so long
	switch {
	case now.Sub(theirs).Abs() <= tolerance:
		c.skew.agreed = true
	case since >= -tolerance && since < now.Sub(theirs):
		c.skew.agreed, c.skew.stableFor = false, 0
	}
}

// Run writes down what time it is, until ctx ends. While that is in doubt it asks others, by a function
// that reports false where nobody says anything.
func (c *Clock) Run(ctx context.Context, others func(context.Context) (time.Time, bool)) {
	note, ask := time.NewTicker(saveInterval), time.NewTicker(queryInterval)
	defer note.Stop()
	defer ask.Stop()
	for warned := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-ask.C:
			if c.Doubt() > 0 {
				if theirs, ok := others(ctx); ok {
					c.Heard(theirs)
				}
			}
			continue
		case <-note.C:
		}
		d := c.Doubt()
		if d > minLoggedSkew && !warned {
			c.log.Info("the clock jumped ahead: nothing is removed because of its age until the new time is confirmed", "ahead", d.Round(time.Second))
		}
		warned = d > minLoggedSkew
		if err := c.Close(); err != nil {
			c.log.Debug("the time is not written down", "err", err)
		}
	}
}

// Close writes down what time it is. The clock goes on.
func (c *Clock) Close() error {
	c.mu.Lock()
	c.check()
	r := record{c.trusted.UTC(), c.skew.offset, c.skew.stableFor}
	c.mu.Unlock()
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return c.bucket.Update(func(tx kv.Txn) error { return tx.Set(recordKey, b) })
}
