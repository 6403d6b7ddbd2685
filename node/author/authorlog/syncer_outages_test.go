package authorlog

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOutages(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var o outages
		last := 0
		for _, step := range []struct {
			name               string
			after              time.Duration
			hasPeers, isOutage bool
		}{
			{"the start", 0, true, true},
			{"online", onlinePoll, true, false},
			{"a busy machine", 2 * onlinePoll, true, false},
			{"a suspend that leaves connections open", 30 * time.Second, true, true},
			{"awake", 0, true, false},
			{"the last peer leaves", 0, false, true},
		} {
			time.Sleep(step.after)
			now := o.check(step.hasPeers, step.hasPeers)
			if (now != last) != step.isOutage {
				t.Errorf("%s: period %d follows %d", step.name, now, last)
			}
			last = now
		}
	})
}

func TestIsolationCountsWhenItEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var o outages
		first := o.check(true, true)
		for range 2 {
			if o.check(true, false) != first {
				t.Error("an air gap counts as outages")
			}
		}
		if o.check(true, true) == first {
			t.Error("the period continues after a time with only neighbours")
		}
	})
}
