package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Limits on the error of the system clock. Above clockSkewWarn the doctor warns. Above clockSkewFail it reports a
// failure, because other nodes do not tolerate that much.
const (
	clockSkewWarn = 30 * time.Second
	clockSkewFail = 10 * time.Minute
)

const setClockFix = "timedatectl set-ntp true"

// checkClock checks the system clock against database file times and peers' clocks, and for jumps since the node
// started.
func checkClock(ctx context.Context, p *Patient) []Line {
	var c api.ClockStatus
	var err error
	if p.Node != nil && p.Running {
		c, err = p.Node.Clock(ctx)
	}
	// If peers confirm the current time, a file dated in the future only means that the clock used to be ahead.
	isRight := c.Peers > 0 && seconds(c.Ahead).Abs() <= clockSkewWarn && c.Now.Sub(p.Now()).Abs() <= clockSkewWarn
	if path, when := newestFile(p.Home); when.Sub(p.Now()) > clockSkewWarn && !isRight {
		return fail("clock", "the clock was set back",
			fmt.Sprintf("%s was written at %s, which is in the future", path, when.Format(time.RFC3339)), setClockFix)
	}
	if p.Node == nil || !p.Running {
		return nil
	}
	if err != nil {
		return warn("clock", "cannot compare the clock", err.Error(), "dockchain status")
	}
	ahead, stepped := seconds(c.Ahead), seconds(c.Stepped)
	because := fmt.Sprintf("%s is %v off the median of ", c.Now.Format(time.RFC3339), ahead.Round(time.Second)) + plural(c.Peers, "one peer", "%d peers")
	switch {
	case c.Peers > 0 && ahead.Abs() > clockSkewFail:
		return fail("clock", "the clock is wrong", because, setClockFix)
	case c.Peers > 0 && ahead.Abs() > clockSkewWarn:
		return warn("clock", "the clock is slightly wrong", because, setClockFix)
	case stepped.Abs() > clockSkewWarn:
		return warn("clock", "the clock was changed while the node was running", fmt.Sprintf("by %v", stepped.Round(time.Second)), setClockFix)
	case c.Peers == 0:
		return ok("clock", "runs evenly; no peer to compare it with")
	}
	return ok("clock", fmt.Sprintf("within %v of ", max(ahead.Abs().Round(time.Second), time.Second))+plural(c.Peers, "one peer", "%d peers"))
}
