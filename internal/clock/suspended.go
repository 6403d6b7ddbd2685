//go:build linux || darwin

package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Suspended returns how long the machine has slept since it booted. Go's monotonic clock leaves that time out.
func Suspended() time.Duration {
	read := func(id int32) time.Duration {
		var t unix.Timespec
		_ = unix.ClockGettime(id, &t) // all supported systems have both clocks
		return time.Duration(t.Nano())
	}
	// The thread may be preempted between two readings.
	return min(-read(awakeClock)+read(bootClock), -read(awakeClock)+read(bootClock)).Round(time.Millisecond)
}
