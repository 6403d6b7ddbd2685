// Package clock detects jumps of the system clock, so that a wrong clock does not make data expire.
//
// A clock can be years ahead for a few seconds until NTP corrects it, a laptop can sleep for a week, and a board
// without a battery starts in 1970. A process cannot tell a wrong jump from one that follows a suspend, so every
// forward jump counts as possible skew at first, and expiry ignores it. The new time is accepted after a probation of
// one sixteenth of the jump, at most a week. If other nodes report the same time, an hour is enough. They cannot
// shorten it further, because they may share this machine's clock.
//
// The last accepted time is stored in the database, because the clock can also be wrong when the node starts:
//
//	clock  ->  {"believed":"2026-12-21T14:00:00Z","reached":"2026-12-21T14:00:00Z"}
package clock

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

const (
	// tolerance is the largest clock correction that does not count as a jump.
	tolerance = time.Minute
	// probationDivisor sets how long the clock must run steadily after a jump before the new time is trusted: the size
	// of the jump divided by this value, clamped to a minimum and a maximum.
	probationDivisor           = 16
	minProbation, maxProbation = 10 * time.Minute, 7 * 24 * time.Hour
	agreedProbation            = time.Hour // longest wait to trust a clock jump that peers confirm
	// queryInterval is how often other nodes are asked for the time while a clock jump is unconfirmed.
	queryInterval = time.Minute
	// saveInterval is how often the time is saved. After a crash, up to this much time looks like a clock jump.
	saveInterval = time.Hour
	// minLoggedSkew is the smallest clock jump that is logged. It exceeds an overnight suspend.
	minLoggedSkew = 24 * time.Hour

	recordKey = "clock"
	maxRecord = 1 << 10 // maximum size of the saved clock state, in bytes
)

// Clock detects jumps by comparing the wall clock with monotonic time. It is safe for concurrent use.
type Clock struct {
	wall      func() time.Time
	monotonic func() time.Duration // elapsed time, unaffected by clock corrections
	bucket    kv.Bucket
	log       *slog.Logger

	mu        sync.Mutex
	trusted   time.Time // accepted wall time at the monotonic reading trustedAt
	trustedAt time.Duration
	reached   time.Time // latest value that trusted has had
	skew      skew
}

// skew describes a jump of the wall clock that has not been accepted yet.
type skew struct {
	offset    time.Duration // wall time minus expected time; 0 if there was no jump
	stableFor time.Duration // how long the clock has run steadily since the jump
	agreed    bool          // other nodes have confirmed the new time
}

// isAccepted reports whether the clock has run steadily for long enough since the jump to trust the new time.
func (d skew) isAccepted() bool {
	needed := min(max(d.offset.Abs()/probationDivisor, minProbation), maxProbation)
	if d.agreed {
		needed = min(needed, agreedProbation)
	}
	return d.stableFor >= needed
}

// record is the state of a Clock as stored in the database.
type record struct {
	Believed time.Time     `json:"believed"`
	Ahead    time.Duration `json:"ahead,omitempty"` // how far the wall clock was ahead of the trusted time
	Proof    time.Duration `json:"proof,omitempty"`
	Reached  time.Time     `json:"reached,omitzero"`
}

// Open returns a Clock that resumes from the state saved in notes. Without saved state it starts from last, the time
// of the node's most recent write, or from the current time if last is zero.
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
	if errors.Is(err, kv.ErrNotFound) { // save right away, in case the power fails
		if err := c.Close(); err != nil {
			log.Debug("cannot save the current time", "err", err)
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
		c.reached = r.Reached
	}
	return c, nil
}

func decodeRecord(b []byte) (r record, err error) {
	if len(b) > maxRecord {
		return r, errors.New("the saved clock record is too large")
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return r, err
	}
	if r.Believed.IsZero() || r.Proof < 0 {
		return r, errors.New("the saved clock record is invalid")
	}
	return r, nil
}

// Doubt returns how far the wall clock may be ahead because of an unconfirmed jump.
func (c *Clock) Doubt() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(0, c.check())
}

// Reached returns the latest time that was ever accepted. It ignores an unconfirmed jump ahead, and any jump back.
func (c *Clock) Reached() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.check()
	return c.reached
}

// trust accepts t as the time at the monotonic reading at. The caller must hold c.mu.
func (c *Clock) trust(t time.Time, at time.Duration) {
	c.trusted, c.trustedAt = t, at
	if t.After(c.reached) {
		c.reached = t
	}
}

// IsOff reports whether the wall clock has made an unconfirmed jump, or shows a date before this program was written.
func (c *Clock) IsOff() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.check() != 0 || c.wall().Before(earliestPlausible)
}

var earliestPlausible = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// check compares the wall clock with monotonic time, and records any jump in c.skew. It returns how far the wall clock
// is ahead of the expected time, or a negative duration if it is behind. The caller must hold c.mu.
func (c *Clock) check() time.Duration {
	now, steady := c.wall(), c.monotonic()
	elapsed := steady - c.trustedAt
	ahead := now.Sub(c.trusted) - elapsed
	if ahead.Abs() <= tolerance {
		c.trust(now, steady)
		c.skew = skew{}
		return 0
	}
	c.trust(c.trusted.Add(elapsed), steady)
	more := ahead - c.skew.offset
	if c.skew.offset == 0 || more < -tolerance || more > max(tolerance, 2*c.skew.offset.Abs()) {
		c.skew = skew{offset: ahead} // a new jump restarts the probation
		return ahead
	}
	// Smaller forward jumps do not restart the probation, or a laptop that sleeps every night would never finish it.
	c.skew.offset = ahead
	if c.skew.stableFor += elapsed; c.skew.isAccepted() {
		c.trust(now, steady)
		c.skew = skew{}
		return 0
	}
	return ahead
}

// Heard uses another machine's current time, theirs, to judge a jump of the local clock. After a jump, the Clock waits
// for a while before it trusts the new time. If theirs matches the local clock, the wait is shortened. If theirs is
// closer to the time before the jump, the wait starts over.
func (c *Clock) Heard(theirs time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.check() == 0 {
		return
	}
	now := c.wall()
	since := theirs.Sub(c.trusted) // this machine may have been off or suspended that long
	switch {
	case now.Sub(theirs).Abs() <= tolerance:
		c.skew.agreed = true
	case since >= -tolerance && since < now.Sub(theirs):
		c.skew.agreed, c.skew.stableFor = false, 0
	}
}

// Run saves the time periodically until ctx is done. While a forward jump is unconfirmed, it calls others to get the
// time from other nodes; others returns false if no node responds.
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
			c.log.Debug("cannot save the current time", "err", err)
		}
	}
}

// Close saves the current state to the database. The Clock remains usable.
func (c *Clock) Close() error {
	c.mu.Lock()
	c.check()
	r := record{c.trusted.UTC(), c.skew.offset, c.skew.stableFor, c.reached.UTC()}
	c.mu.Unlock()
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return c.bucket.Update(func(tx kv.Txn) error { return tx.Set(recordKey, b) })
}
