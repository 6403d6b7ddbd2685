//go:build !linux

package congestion

import "time"

func avoidBBR(uintptr) {}

func useBBRFrom(uintptr, time.Duration) {}
