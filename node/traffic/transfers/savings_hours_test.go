package transfers

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
)

func TestHoursSurviveRestartsAndExpire(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	first := d.now.In(time.FixedZone("India", 5*3600+1800))
	want := func(when string, hours ...HourFigures) {
		t.Helper()
		got, err := d.Hours(first, len(hours))
		if diff := cmp.Diff(hours, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", when, err, diff)
		}
	}
	d.Came(hub, Sources{Upstream: 60})
	d.store()
	d.Came(quay, Sources{Upstream: 40})
	d.now = d.now.Add(2 * time.Hour)
	d.addPrefetched(hub, Sources{Peers: 7})
	all := []HourFigures{{api.PullFigures{FromUpstream: 100}, 0}, {}, {api.PullFigures{FromPeers: 7}, 7}}
	want("partly saved", all...)
	d.restorePending(d.takePending())
	want("after a failed write", all...)
	d.store()
	d.restart()
	want("after a restart", all...)
	d.now = d.now.Add(hourRetention)
	d.Pulled(hub)
	d.store()
	want("a month later", all[1], all[1], all[2])
}
