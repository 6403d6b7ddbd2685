package fetch

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func TestArbiter(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		rate                           float64
		done, fromNodes                int64
		hasWebSeeds, suspends, resumes bool
	}{
		"idle torrent":         {suspends: true},
		"untried web seed":     {hasWebSeeds: true},
		"thin link":            {rate: 32e3, suspends: true},
		"equally fast node":    {rate: 10e6, fromNodes: 30e6, hasWebSeeds: true, suspends: true},
		"trickling node":       {rate: 10e6, fromNodes: 256 << 10, hasWebSeeds: true, suspends: true, resumes: true},
		"torrent is far ahead": {rate: 1e6, done: 80e6},
	} {
		t.Run(name, func(t *testing.T) {
			var a arbiter
			a.recordTorrent(swarmdefs.Progress{Rate: tt.rate, Done: tt.done, Total: 100e6})
			if got := a.shouldSuspend(tt.hasWebSeeds); got != tt.suspends {
				t.Fatalf("shouldSuspend = %t", got)
			}
			now := time.Now()
			a.startTrial(now)
			a.recordBlob(api.Progress{Item: "layer", Done: tt.fromNodes})
			if got := a.judgeTrial(now.Add(minNodeTrial)); got != tt.resumes {
				t.Errorf("judgeTrial = %t", got)
			}
			if tt.resumes && a.shouldSuspend(tt.hasWebSeeds) {
				t.Error("slow nodes displace the torrent again")
			}
		})
	}
}
