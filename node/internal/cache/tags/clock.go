package tags

import (
	"time"

	"github.com/dockchains/dockchain/node/internal/cache/pulled"
)

// A step back of the wall clock moves the times of answers with it. A step forward may be a correction, or the end of
// a virtual machine's pause. So it moves no time, and adds slack: an answer may be that much newer than its time says.
// A member's answer replaces another only if it is newer for certain.

// minClockStep is the smallest step of the wall clock that changes the times of answers.
const minClockStep = 100 * time.Millisecond

// clockOffset returns how far the wall clock is ahead of the monotonic one.
func (m *Answers) clockOffset() time.Duration {
	steady := m.loaded.Add(time.Since(m.loaded))
	return m.now().Round(0).Sub(steady)
}

// followClock applies any step of the wall clock to all answers. The caller holds mu.
func (m *Answers) followClock() {
	if (m.clockOffset() - m.offset).Abs() < minClockStep {
		return
	}
	offset, slept := min(m.clockOffset(), m.clockOffset()), m.suspended() // preemption can spoil a reading
	step := offset - m.offset - (slept - m.slept)
	m.offset, m.slept = offset, slept
	if step.Abs() < minClockStep {
		return
	}
	for name, a := range m.byName {
		if !a.isAhead {
			m.byName[name] = a.afterStep(step)
			m.unsaved[name] = true
		}
	}
}

// current returns the answer about name. If that was dated in the future when the node started, either the clock was
// wrong then, or when the answer came. Once its time has come, it shows which. The caller holds mu.
func (m *Answers) current(name string) answer {
	m.followClock()
	a := m.byName[name]
	if a.isAhead && !a.time().After(m.now()) {
		started := m.loaded.Add(m.offset)
		a = a.afterStep(min(started.Sub(a.time()), 0))
		a.isAhead = false
		m.byName[name] = a
		m.unsaved[name] = true
	}
	return a
}

// afterRestart returns the saved answer a as it is at a start. A step back may not have been saved.
func (a answer) afterRestart(now time.Time) answer {
	isLimited := false
	limited := a.withTimes(func(at *time.Time, slack *time.Duration) {
		if most := max(now.Sub(*at), 0); *slack > most {
			*slack = most
			isLimited = true
		}
	})
	if isLimited {
		a = limited
	}
	a.isAhead = a.time().After(now)
	return a
}

// afterStep returns a as it is after a step of the clock.
func (a answer) afterStep(step time.Duration) answer {
	return a.withTimes(func(at *time.Time, slack *time.Duration) {
		*at, *slack = at.Add(min(*slack+step, 0)), max(*slack+step, 0)
	})
}

// withTimes returns a copy of a whose times follow has changed.
func (a answer) withTimes(follow func(at *time.Time, slack *time.Duration)) answer {
	for _, rec := range []**pulled.TagRecord{&a.Image, &a.History.Before} {
		if *rec != nil {
			*rec = new(**rec)
			follow(&(*rec).Checked, &(*rec).Slack)
		}
	}
	for _, r := range []**refusal{&a.Node, &a.Anonymous, &a.Heard, &a.Ban, &a.Withdrawn} {
		if *r != nil {
			*r = new(**r)
			follow(&(*r).At, &(*r).Slack)
		}
	}
	if !a.Rejecting.IsZero() {
		follow(&a.Rejecting, new(time.Duration))
	}
	return a
}
