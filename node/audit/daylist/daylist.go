// Package daylist defines the journal entries that frame each UTC day, so that a day can be proved without any other.
//
// They have the kind watch, and are hidden from everything that lists or forwards events.
package daylist

import (
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Day is the length of a UTC day. Truncating a time to it gives midnight.
const Day = 24 * time.Hour

// Actions of the entries.
const (
	// Begin is dated at midnight. Its ID is the number of Running entries that follow it.
	Begin = "day-begin"
	// Running describes a container that was running or paused at midnight.
	Running = "running"
	// End is dated at the day's last nanosecond. If the day ends within a gap, it has that gap's Since and Why.
	End = "day-end"
	// ClockStep says that the clock jumped from Since to At. No day ends or begins by such a jump.
	ClockStep = "clock-step"
)

// Unconfirmed is the Why of a Begin entry whose list may be outdated, as it is after a gap.
const Unconfirmed = "unconfirmed"

// Has reports whether e is one of these entries.
func Has(e *runs.Event) bool {
	return e.Kind == runs.Watch && (e.Action == Begin || e.Action == Running || e.Action == End || e.Action == ClockStep)
}

// Starts reports whether e says that its container is running or paused from now on.
func Starts(e *runs.Event) bool {
	return e.Action == runs.Start || e.Action == Running ||
		(e.Action == runs.Found && (e.Why == "running" || e.Why == "paused"))
}

// Stops reports whether e says that its container is not running.
func Stops(e *runs.Event) bool {
	return e.Action == runs.Die || e.Action == runs.Destroy || (e.Action == runs.Found && !Starts(e))
}
