package transfers

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// A pull's outcome is counted once, when its client can no longer resume it.
func TestEndedPulls(t *testing.T) {
	t.Parallel()
	c, p := newList()
	done := p.BeginTransfer(aRepo, p.pulls("10.0.0.1:1", "1", "a"))
	c.passes(3 * time.Second)
	done.End("", nil)
	client, _ := func() (*Client, *TrackedPull) {
		p.pulls("10.0.0.2:1", "1", "a")
		return p.opens(t, "10.0.0.2:1", "layer")
	}()
	client.Finish(false, nil)
	if e := p.Outcomes(); e.ByState[api.PullDone]+e.ByState[api.PullFailed] != 0 {
		t.Errorf("at once it is %+v", e)
	}
	c.passes(samePullWindow + time.Second)
	for range 2 {
		e := p.Outcomes()
		if e.ByState[api.PullDone] != 1 || e.ByState[api.PullFailed] != 1 || e.Seconds != 3 || e.Buckets[2] != 0 || e.Buckets[5] != 1 || e.Buckets[1800] != 1 {
			t.Errorf("later it is %+v", e)
		}
	}
}
