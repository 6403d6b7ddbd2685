//go:build !linux && !darwin

package clock

import "time"

// Suspended returns 0, because this system does not say how long it has slept.
func Suspended() time.Duration { return 0 }
