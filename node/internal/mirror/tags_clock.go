package mirror

import "time"

// minClockStep is the smallest step of the wall clock that changes the times of answers.
const minClockStep = 100 * time.Millisecond

// clockOffset returns how far the wall clock is ahead of the monotonic one.
func (m *Answers) clockOffset() time.Duration {
	steady := m.loaded.Add(time.Since(m.loaded))
	return m.now().Round(0).Sub(steady)
}

// followClock moves the times of answers back with the wall clock, so that no answer looks newer than it is. A step
// forward moves none, because the machine may have slept. It returns the clock's offset. The caller holds mu.
func (m *Answers) followClock() time.Duration {
	offset := m.clockOffset()
	if m.maxOffset-offset < minClockStep {
		m.maxOffset = max(m.maxOffset, offset)
		return offset
	}
	for name, a := range m.byName {
		if a.clockOffset > offset {
			m.byName[name], m.unsaved[name] = a.shifted(offset-a.clockOffset), true
		}
	}
	m.maxOffset = offset
	return offset
}

// shifted returns a with step added to its times.
func (a answer) shifted(step time.Duration) answer {
	a.clockOffset += step
	if a.Image != nil {
		a.Image = new(*a.Image)
		a.Image.Checked = a.Image.Checked.Add(step)
	}
	for _, r := range []**refusal{&a.Node, &a.Anonymous, &a.Heard, &a.Ban} {
		if *r != nil {
			*r = new(**r)
			(*r).At = (*r).At.Add(step)
		}
	}
	if !a.Rejecting.IsZero() {
		a.Rejecting = a.Rejecting.Add(step)
	}
	return a
}
