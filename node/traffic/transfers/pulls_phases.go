package transfers

import (
	"slices"
	"time"
)

// The phases of a pull, which are timed separately.
const (
	PhaseResolve    = iota // resolving the name to a digest
	PhaseQueue             // queued behind other downloads from the registry
	PhaseIdle              // waiting for neighbours that sent nothing
	PhaseRegistry          // downloading from the upstream registry
	PhaseNeighbours        // downloading from neighbours
	PhasePeers             // downloading from other peers
	numPhases
)

// span is a time interval.
type span struct{ from, to time.Time }

// phaseTimer measures the time that a pull spends in one phase. Overlapping intervals count once.
type phaseTimer struct {
	open int
	from time.Time // start of the interval that is still running
	past []span    // finished intervals, disjoint and sorted
}

// maxSpans limits the intervals in a phaseTimer. Beyond it, the closest two are merged.
const maxSpans = 32

func (s *phaseTimer) begin(now time.Time) {
	if s.open++; s.open == 1 {
		s.from = now
	}
}

func (s *phaseTimer) end(now time.Time) {
	if s.open--; s.open == 0 {
		s.add(s.from, now)
	}
}

func (s *phaseTimer) add(from, to time.Time) {
	if !to.After(from) {
		return
	}
	at, _ := slices.BinarySearchFunc(s.past, from, func(x span, t time.Time) int { return x.from.Compare(t) })
	all := slices.Insert(s.past, at, span{from, to})
	s.past = all[:1]
	for _, x := range all[1:] {
		if last := &s.past[len(s.past)-1]; !x.from.After(last.to) {
			last.to = later(last.to, x.to)
		} else {
			s.past = append(s.past, x)
		}
	}
	if len(s.past) <= maxSpans {
		return
	}
	closest := 1
	for i := 2; i < len(s.past); i++ {
		if s.gap(i) < s.gap(closest) {
			closest = i
		}
	}
	s.past[closest-1].to = s.past[closest].to
	s.past = slices.Delete(s.past, closest, closest+1)
}

func (s *phaseTimer) gap(i int) time.Duration { return s.past[i].from.Sub(s.past[i-1].to) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// seconds returns the total time in the phase up to now.
func (s phaseTimer) seconds(now time.Time) float64 {
	if s.open > 0 {
		s.past = slices.Clone(s.past)
		s.add(s.from, now)
	}
	var sum time.Duration
	for _, x := range s.past {
		sum += x.to.Sub(x.from)
	}
	return sum.Round(time.Millisecond).Seconds()
}

// StartPhase starts timing a phase of o, such as PhaseResolve. Call done when the phase ends.
func (p *PullList) StartPhase(o *TrackedPull, phase int) (done func()) {
	if o == nil {
		return func() {}
	}
	note := func(f func(*phaseTimer, time.Time)) {
		p.mu.Lock()
		defer p.mu.Unlock()
		f(&o.phases[phase], p.now())
	}
	note((*phaseTimer).begin)
	return func() { note((*phaseTimer).end) }
}

// AddPhase adds time to a phase of pull o, such as PhaseQueue. The interval has the length last and ends now.
func (p *PullList) AddPhase(o *TrackedPull, phase int, last time.Duration) {
	if o == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	o.phases[phase].add(now.Add(-last), now)
}
