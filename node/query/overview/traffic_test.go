package overview

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func TestEachByteCountsOnce(t *testing.T) {
	t.Parallel()
	type figures = []api.PullFigures
	type periods = []api.PeriodBytes
	for name, c := range map[string]struct {
		figures figures
		want    periods
	}{
		"a miss":                 {figures{{FromUpstream: 9}}, periods{{FromUpstream: 9}}},
		"a hit":                  {figures{{FromDisk: 9, Saved: 9}}, periods{{FromDisk: 9}}},
		"a joined download":      {figures{{FromUpstream: 9, Saved: 9}}, periods{{FromUpstream: 9, FromDisk: 9}}},
		"a member":               {figures{{FromPeers: 9, FromNeighbours: 9, Saved: 9}}, periods{{FromPeers: 9}}},
		"faster than the client": {figures{{FromPeers: 9, FromDisk: 5, Saved: 9}}, periods{{FromPeers: 9}}},
		"sent in the next hour": {
			figures{{FromPeers: 9}, {FromDisk: 18, Saved: 18}}, periods{{FromPeers: 9}, {FromDisk: 9}},
		},
	} {
		got := make(periods, len(c.figures))
		var hourly []transfers.HourFigures
		for _, f := range c.figures {
			f.FromPeers += 100 // prefetching changes nothing
			hourly = append(hourly, transfers.HourFigures{PullFigures: f, Prefetched: 100})
		}
		if fillPeriods(got, hourly); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
