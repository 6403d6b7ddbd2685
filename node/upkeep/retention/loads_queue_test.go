package retention

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// The rules tested here are in storage.md, "Have Docker unpack images in advance", and in the package comment.

const ownRegistry = "localhost:5000"

func (n *testNode) followAndLoad(name string) {
	n.pin(api.PinRequest{Target: name, Follow: true, Load: true})
}

// update releases a new image of a followed repository and lets the node pin it.
func (n *testNode) update(name string) *fakeImage {
	img := n.release(name)
	n.runFor(0, n.keep)
	return img
}

// awaitLoad polls like a loader. The job is empty if none comes within limit.
func (n *testNode) awaitLoad(limit time.Duration) (job api.LoadJob, waited time.Duration) {
	ctx, cancel := context.WithTimeout(n.t.Context(), limit)
	defer cancel()
	start := time.Now()
	for job.ID == "" && ctx.Err() == nil {
		var err error
		job, err = n.loads.NextLoad(ctx, api.Loader{Registry: ownRegistry})
		n.check(err)
	}
	return job, time.Since(start)
}

// load takes the next job and ends it with report. Docker's image id is the digest.
func (n *testNode) load(report api.LoadReport) (job api.LoadJob, waited time.Duration) {
	job, waited = n.awaitLoad(2 * time.Hour)
	report.ID, report.Image = job.ID, job.Digest
	n.check(n.loads.ReportLoad(n.t.Context(), report))
	return job, waited
}

// A failed load "starts again after 1, 2, 4 … 60 minutes". If Docker's disk is full, the node checks every minute.
func TestLoadRetries(t *testing.T) {
	t.Parallel()
	for state, minutes := range map[string][]float64{
		api.LoadFailed: {0, 1, 2, 4, 8, 16, 32, 60, 60},
		api.LoadNoRoom: {0, 1, 1, 1},
	} {
		runNode(t, state, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.followAndLoad(n.release("alice/app:1").name)
			for _, want := range minutes {
				_, waited := n.load(api.LoadReport{State: state})
				expect(t, "minutes waited", waited.Minutes(), want)
				n.restart(StorageConfig{})
			}
			expect(t, "state", n.pins().Follows[0].Docker.State, state)
		})
	}
}

// "An image is loaded at most once in 15 minutes; releases in between are skipped", unless the pin is repeated.
// No load starts while a client pulls, while the user's rules reject the release, or after unpin.
// The fix for a revoked release waits only for the rules.
func TestLoadSchedule(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	fix := func(n *testNode, _ *fakeImage) { n.find("alice/app:1").Revoked = "entry 4 revokes app:1" }
	for name, tt := range map[string]struct {
		is   condition
		wait time.Duration
	}{
		"update":        {plain, 15 * time.Minute},
		"pin repeated":  {func(n *testNode, _ *fakeImage) { n.followAndLoad("alice/app") }, 0},
		"fix":           {fix, 0},
		"fix, busy":     {func(n *testNode, img *fakeImage) { fix(n, img); busy(n, img) }, 0},
		"fix, rejected": {func(n *testNode, img *fakeImage) { fix(n, img); untrusted(n, img) }, never},
		"client pulls":  {busy, never},
		"rejected":      {untrusted, never},
		"unpinned":      {unfollowed, never},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.release("alice/app:1")
			n.followAndLoad("alice/app")
			n.load(api.LoadReport{State: api.LoadDone})
			n.update("alice/app:2")
			tt.is(n, n.update("alice/app:3"))
			job, waited := n.awaitLoad(never)
			expect(t, "wait", waited, tt.wait)
			if tt.wait != never {
				expect(t, "image", job.Name, ownRegistry+"/alice/app:3")
			}
		})
	}
}

// "Images are loaded one at a time." A loader that stops reporting holds up the queue for 30 seconds.
func TestLoadOneAtATime(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]time.Duration{api.LoadDone: 0, api.LoadUnpacking: 31 * time.Second} {
		runNode(t, state, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.followAndLoad(n.release("alice/app:1").name)
			n.followAndLoad(n.release("alice/app:2").name)
			n.load(api.LoadReport{State: state})
			job, waited := n.awaitLoad(time.Hour)
			expect(t, "image", job.Name, ownRegistry+"/alice/app:2")
			expect(t, "wait", waited, want)
		})
	}
}

// "The node removes the previous release from Docker, if the node put it there." If it is in use, the node tries again
// after the next update.
func TestLoadRemovesPreviousRelease(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		hadIt, inUse bool
		want         []bool // whether each update asks to remove the first release
	}{
		"loaded by the node": {want: []bool{true, false}},
		"pulled by the user": {hadIt: true, want: []bool{false, false}},
		"in use":             {inUse: true, want: []bool{true, true}},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.followAndLoad(n.release("alice/app:1").name)
			job, _ := n.load(api.LoadReport{State: api.LoadDone, Had: tt.hadIt})
			first := api.Loaded{Name: job.Name, ID: job.Digest}
			report := api.LoadReport{State: api.LoadDone}
			if !tt.inUse && !tt.hadIt {
				report.Gone = []api.Loaded{first}
			}
			for _, want := range tt.want {
				n.update("alice/app:1")
				job, _ := n.load(report)
				expect(t, "removes the first release", slices.Contains(job.Remove, first), want)
			}
		})
	}
}

func TestLoadInSecondaryNetwork(t *testing.T) {
	t.Parallel()
	runNode(t, "acme", StorageConfig{}, func(t *testing.T, n *testNode) {
		n.loads.deps.RegistryPrefix = "acme"
		n.followAndLoad(n.release("alice/app:1").name)
		job, _ := n.load(api.LoadReport{State: api.LoadDone})
		expect(t, "name", job.Name, ownRegistry+"/acme/alice/app:1")
	})
}
