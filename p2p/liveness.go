package p2p

import (
	"context"
	"time"
)

// Silence is counted in ticks instead of being read from the clock, so that peers are not blamed for time in which
// this process did not run.
const (
	livenessTick = time.Second
	probeAfter   = 3  // silent ticks before a probe
	deadAfter    = 10 // silent ticks before a connection counts as dead
)

// A probeTarget is a connection whose liveness can be checked.
type probeTarget interface {
	// activity returns a counter that changes whenever something arrives.
	activity() uint64
	// probe asks the peer to send something. It may block.
	probe(ctx context.Context)
}

// watchLiveness probes c whenever it falls silent, until ctx is done or c is dead. Any received data counts as an
// answer, because on a slow link the real one queues behind that data.
func watchLiveness(ctx context.Context, c probeTarget) (dead bool) {
	tick := time.NewTicker(livenessTick)
	defer tick.Stop()
	last := c.activity()
	for silent := 0; silent < deadAfter; {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
		silent++
		if now := c.activity(); now != last {
			last, silent = now, 0
		}
		if silent == probeAfter {
			go c.probe(ctx)
		}
	}
	return true
}
