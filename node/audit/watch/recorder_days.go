package watch

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	// maxBackfill limits the days that get their lists afterwards, so that a wrong clock cannot flood the journal.
	maxBackfill = 31 * daylist.Day
	// dayDelay is how long after midnight an idle recorder waits for the last events of the day.
	dayDelay = time.Minute
)

// dayState is what the recorder needs to write the daily lists. Times are by the Engine's clock.
type dayState struct {
	today time.Time // midnight of the day that is being recorded; zero before the first
	// running holds the running containers by ID. The container cache would evict a quiet one on a busy machine.
	running   map[string]runs.Event
	confirmed bool      // running was compared with the Engine's list, and no event was lost since
	compared  time.Time // when that comparison was
	watched   int64     // the latest midnight that was not within a gap, in Unix nanoseconds
	nextCheck time.Time // when, by the local clock, to look again whether the day has ended

	started time.Time // when this process first reached the Engine
	clock   clockReading
}

// connect prepares for a new event stream.
func (d *dayState) connect(now clockReading) {
	d.nextCheck = time.Now().Add(dayDelay) // the Engine replays its events first
	if d.started.IsZero() {
		d.started, d.clock = now.engine, now
	}
}

// skipTo passes over days that were recorded without lists. A list written now would name later containers.
func (d *dayState) skipTo(at time.Time) {
	if day := at.UTC().Truncate(daylist.Day); day.After(d.today) {
		d.today = day
	}
}

// apply updates the state from a journal event.
func (d *dayState) apply(e *runs.Event) {
	switch {
	case e.Action == daylist.Begin:
		d.today, d.compared, d.confirmed = e.At, e.At, e.Why != daylist.Unconfirmed
		clear(d.running) // the day's list follows
	case e.Action == daylist.End && e.Since == nil:
		d.watched = e.At.UnixNano() + 1
	case e.Action == daylist.ClockStep:
		d.today, d.watched = e.At.Truncate(daylist.Day), 0
	case e.Action == runs.Gap:
		d.confirmed = false
	case daylist.Starts(e) && len(d.running) < maxContainers:
		d.running[e.ID] = *e
	case daylist.Stops(e):
		delete(d.running, e.ID)
	case e.Action == runs.Rename:
		if c, ok := d.running[e.ID]; ok {
			c.Name = e.Name
			d.running[e.ID] = c
		}
	}
}

// contradicts reports whether e shows that the running set was wrong before it.
func (d *dayState) contradicts(e *runs.Event) bool {
	_, isRunning := d.running[e.ID]
	switch e.Action {
	case runs.Start, runs.Destroy:
		return isRunning
	case runs.Die:
		return !isRunning
	}
	return false
}

// list returns the entries with which the day begins.
func (d *dayState) list(confirmed bool) []runs.Event {
	out := []runs.Event{{At: d.today, Kind: runs.Watch, Action: daylist.Begin, ID: strconv.Itoa(len(d.running))}}
	if !confirmed {
		out[0].Why = daylist.Unconfirmed
	}
	for _, id := range slices.Sorted(maps.Keys(d.running)) {
		e := d.running[id]
		e.At, e.Kind, e.Action, e.Why = d.today, runs.Watch, daylist.Running, ""
		out = append(out, e)
	}
	return out
}

// advanceDay ends each day before that of at, and begins the next. All earlier events must have been emitted. lost is
// the gap that lasts until at, or nil. The entries are held until they are released.
func (k *recorder) advanceDay(at time.Time, lost *runs.Event) {
	k.checkStepForward(at)
	d, last := &k.days, at.UTC().Truncate(daylist.Day)
	if d.today.IsZero() {
		d.today = last
	}
	for d.today.Before(last) {
		d.today = d.today.Add(daylist.Day)
		end := runs.Event{At: d.today.Add(-time.Nanosecond), Kind: runs.Watch, Action: daylist.End}
		if lost != nil {
			end.Since, end.Why = lost.Since, lost.Why
		}
		d.apply(&end)
		if last.Sub(d.today) > maxBackfill {
			d.today = last
		}
		// If the node was off all day and the Engine has no event of it, a wrong clock may have skipped the day.
		isWitnessed := d.today.Equal(last) || d.today.Add(daylist.Day).After(d.started)
		k.held = append(append(k.held, end), d.list(isWitnessed)...)
	}
}

// release lets the held entries go to the journal.
func (k *recorder) release() {
	k.out, k.held = append(k.out, k.held...), nil
}

// releaseInDoubt releases the held entries, and marks the days on both sides of their midnights as incomplete.
func (k *recorder) releaseInDoubt(reason string) {
	if len(k.held) == 0 {
		return
	}
	d := &k.days
	for i := range k.held {
		switch e := &k.held[i]; {
		case e.Action == daylist.Begin:
			e.Why = daylist.Unconfirmed
		case e.Action == daylist.End && d.confirmed: // otherwise the day has a gap or an unconfirmed list already
			since := time.Unix(0, min(d.compared.UnixNano(), e.At.UnixNano())).UTC()
			e.Since, e.Why, d.watched = &since, reason, 0
		}
	}
	d.confirmed = false
	k.release()
}

// checkIdleDay asks for the Engine's list when a day has ended without an event; reconcile then begins the new day. It
// asks the Engine for the time only once the local date has changed.
func (k *recorder) checkIdleDay(ctx context.Context) {
	d, local := &k.days, time.Now()
	if local.Before(d.nextCheck) || local.Add(-dayDelay).Truncate(daylist.Day).Equal(d.today) || !k.isCaughtUp() {
		return
	}
	d.nextCheck = local.Add(dayDelay)
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	now, err := k.engine.clock(ctx)
	if err != nil || !k.isCaughtUp() {
		return
	}
	k.checkStepBack(now)
	k.checkStepForward(now)
	if now.Sub(d.today) >= daylist.Day {
		k.requestList(ctx, 0)
	}
}

// isCaughtUp reports whether the event stream is connected, and all its events, gaps and lists have been processed.
func (k *recorder) isCaughtUp() bool {
	return k.engine != nil && k.listening.Load() && k.expected.Load() == 0 && k.queue.isEmpty() && k.awaited == nil
}
