package watch

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// maxClockGain is how far the Engine's clock may run ahead between two readings before that counts as a step.
const maxClockGain = 5 * time.Minute

// clockReading pairs a time of the Engine with the local monotonic clock, which stops during a suspend.
type clockReading struct {
	engine, local time.Time
	suspended     time.Duration
}

func newClockReading(engine time.Time) clockReading {
	return clockReading{engine, time.Now(), clock.Suspended()}
}

// expected returns what the Engine's clock shows now, unless it was set.
func (r clockReading) expected() time.Time {
	return r.engine.Add(time.Since(r.local) + clock.Suspended() - r.suspended)
}

// checkStepForward records a step if too little time has passed for the Engine's clock to reach at.
func (k *recorder) checkStepForward(at time.Time) {
	if k.days.clock.engine.IsZero() {
		return
	}
	if expected := k.days.clock.expected(); at.Sub(expected) > maxClockGain {
		k.recordStep(expected, at)
	} else if at.After(expected) { // drift must not add up to a step
		k.days.clock = newClockReading(at)
	}
}

// checkStepBack records a step if now, the Engine's time, is before the day that is being recorded.
func (k *recorder) checkStepBack(now time.Time) {
	if now.Before(k.days.today) {
		k.recordStep(k.days.today, now)
	}
}

func (k *recorder) recordStep(from, to time.Time) {
	from = from.UTC()
	e := runs.Event{At: to.UTC(), Kind: runs.Watch, Action: daylist.ClockStep, Since: &from}
	k.days.apply(&e)
	k.days.clock = newClockReading(to)
	k.add(e)
}

// advanceTo moves the read position and the day to the time of e.
func (k *recorder) advanceTo(ctx context.Context, e *engineEvent) {
	if e.at < k.lastRead-overlap && e.time().Before(k.days.today) && k.engine != nil {
		ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
		defer cancel()
		if now, err := k.engine.clock(ctx); err == nil { // the event may only be late
			k.checkStepBack(now)
		}
	}
	k.lastRead = e.at
	k.advanceDay(e.time(), nil)
}
