package clock

import "time"

// A SkewTracker estimates how wrong the machine's clock may be. [Clock] implements it.
type SkewTracker interface {
	// Doubt returns how far the clock may be ahead, for example after a jump.
	Doubt() time.Duration
	// IsOff reports whether the clock shows an unexpected time.
	IsOff() bool
	// Heard takes another machine's current time as evidence of whether the local clock is right.
	Heard(theirs time.Time)
}

// Source is the clock that services read. The zero value is the system clock, assumed to be right.
type Source struct {
	Time    func() time.Time // returns the current time; nil means time.Now
	Tracker SkewTracker      // estimates the clock's error; nil assumes that there is none
}

// Now returns the current time.
func (s Source) Now() time.Time {
	if s.Time == nil {
		return time.Now()
	}
	return s.Time()
}

// SafeNow returns the time minus possible skew. Use it for expiry, so that a clock that jumps ahead expires nothing.
func (s Source) SafeNow() time.Time { return s.Now().Add(-s.Skew()) }

// Skew returns how far the clock may be ahead.
func (s Source) Skew() time.Duration {
	if s.Tracker == nil {
		return 0
	}
	return s.Tracker.Doubt()
}

// IsOff reports whether the clock shows an unexpected time.
func (s Source) IsOff() bool { return s.Tracker != nil && s.Tracker.IsOff() }

// Observe passes another machine's current time to s.Tracker, as evidence of whether the local clock is right.
func (s Source) Observe(theirs time.Time) {
	if s.Tracker != nil {
		s.Tracker.Heard(theirs)
	}
}

// At converts t, a result of time.Now, to this clock. It keeps the age of t, even if the clock was corrected since.
func (s Source) At(t time.Time) time.Time { return s.Now().Add(-time.Since(t)).UTC() }
