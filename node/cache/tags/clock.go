package tags

import (
	"time"

	"github.com/dockchains/dockchain/node/cache/pulled"
)

// Answers are ordered by wall-clock times, but that clock can jump. When it steps back, the times of all answers move
// back with it, so that they keep their age.
//
// A step forward is ambiguous. If the clock was corrected, no time has passed; if a virtual machine was paused, it has.
// So the times stay, and the step is added to each answer's slack: the answer may be that much newer than its time
// says. A member's answer replaces another only if it is newer even with that slack.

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

// current returns the answer about name, with its times corrected for steps of the clock. The caller holds mu.
//
// An answer may have been dated in the future when the node started. The clock was then wrong either at the start or
// when the answer came, so the answer is left alone until the clock reaches its time. If that time is still later than
// the node's start, by the corrected clock, the answer is moved back to the start.
func (m *Answers) current(name string) answer {
	m.followClock()
	a, ok := m.byName[name]
	if !ok && m.base != nil {
		return m.base.get(name)
	}
	if a.isAhead && !a.time().After(m.now()) {
		started := m.loaded.Add(m.offset)
		a = a.afterStep(min(started.Sub(a.time()), 0))
		a.isAhead = false
		m.byName[name] = a
		m.unsaved[name] = true
	}
	return a
}

// afterRestart adjusts a saved answer when the node starts. The clock may have stepped back without that being saved.
// So it cuts any slack, the time by which the answer may be newer than its date, that reaches into the future. It also
// notes whether the answer itself is dated there.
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

// afterStep returns a with its times corrected for a jump of the wall clock by step, which is negative for a jump back.
func (a answer) afterStep(step time.Duration) answer {
	return a.withTimes(func(at *time.Time, slack *time.Duration) {
		*at, *slack = at.Add(min(*slack+step, 0)), max(*slack+step, 0)
	})
}

// withTimes returns a copy of a in which the function follow has adjusted each time and its slack. The slack is how
// much later the true time may be, because the clock has jumped forward.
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
