package p2p

import (
	"context"
	"time"
)

// Silence is counted in ticks instead of being read from the clock, so that peers are not blamed for time in which
// this process did not run.
const (
	livenessTick   = time.Second
	probeAfter     = 3  // silent ticks before a probe
	heartbeatAfter = 5  // ticks without sending before a heartbeat
	deadAfter      = 10 // silent ticks before a connection counts as dead
)

// A probeTarget is a connection whose liveness can be checked.
type probeTarget interface {
	// activity returns counters that change whenever something arrives, and whenever something is sent.
	activity() (received, sent uint64)
	// probe asks the peer to send something. It may block.
	probe(ctx context.Context)
	// heartbeat sends something that needs no answer. It may block.
	heartbeat(ctx context.Context)
}

// watchLiveness probes c whenever it falls silent, until ctx is done or c is dead. Any received data counts as an
// answer, because on a slow link the real one queues behind that data. So do the peer's probes, and it would
// take an end that only receives for dead. That end therefore sends heartbeats.
func watchLiveness(ctx context.Context, c probeTarget) (dead bool) {
	tick := time.NewTicker(livenessTick)
	defer tick.Stop()
	lastReceived, lastSent := c.activity()
	for silent, idle := 0, 0; silent < deadAfter; {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
		silent++
		idle++
		received, sent := c.activity()
		if received != lastReceived {
			lastReceived, silent = received, 0
		}
		if sent != lastSent {
			lastSent, idle = sent, 0
		}
		if idle == heartbeatAfter {
			go c.heartbeat(ctx)
		}
		if silent == probeAfter {
			go c.probe(ctx)
		}
	}
	return true
}
