//go:build long

package scenarios

import (
	"flag"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

var nameJobSeeds = flag.Int("name-job-seeds", 0, "number of whole histories of TestNamesFromJobsAgreeWithModel")

// The first author publishes through jobs that sign from proofs. The follower is her keeper.
func TestNamesFromJobsAgreeWithModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(max(*nameJobSeeds, 1)) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				h := newNamesHistory(t, seed+1)
				h.usesJobs = true
				if *nameJobSeeds > 0 {
					h.run()
				} else {
					h.runSample()
				}
				t.Logf("%d of %d jobs have fetched the log", h.fallbacks, h.jobs)
			})
		})
	}
}

// runSample takes a few steps, and asks only at the end.
func (h *namesHistory) runSample() {
	for range 4 {
		h.step()
		h.settle()
	}
	h.askRunningNodes()
}

// publishInJob publishes on a new machine. Only a thief or a revoked release of the image may make it fetch the log.
func (h *namesHistory) publishInJob(image int, req api.PublishRequest) (api.Published, error) {
	author := h.authors[0]
	synced, err := fixture.APIOf(author).Sync(h.t.Context(), api.SyncRequest{Keeper: h.follower.Addr()})
	h.must(err)
	h.ciKey, err = node.ExportCIKey(author.Home(), synced)
	h.must(err)
	job := h.net.Add()
	h.ciKey = ""
	got, publishErr := fixture.APIOf(job).Publish(h.t.Context(), req, nil)
	head, err := job.Primary().Ledger.Head(ledger.AuthorID(h.ids[0]))
	h.must(err)
	job.Stop()
	if h.jobs++; head.Size > 1 {
		h.fallbacks++
		if earlier := h.model.by(0).of(image); len(earlier.valid()) == len(earlier) && !h.hasThief {
			h.t.Error("the job has fetched the log without need")
		}
	}
	_, err = fixture.APIOf(author).Sync(h.t.Context(), api.SyncRequest{Keeper: h.follower.Addr()})
	if h.must(err); publishErr == nil {
		author.Fetch(got.Magnet) // for her guests
	}
	return got, publishErr
}
