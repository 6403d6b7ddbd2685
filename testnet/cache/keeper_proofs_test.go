package cache

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

var proofsFlag = flag.Bool("proofs", false, "let the jobs of the keeper's tests sign from proofs")

// alsoWithProofs applies the flag -proofs. That many jobs must then need the log.
func (x *team) alsoWithProofs(fallbacks int) *team {
	if *proofsFlag {
		x.w.UseProofs()
		x.t.Cleanup(func() { x.wantFallbacks(fallbacks) })
	}
	return x
}

func (x *team) wantFallbacks(n int) {
	x.t.Helper()
	if got := x.w.Fallbacks(); len(got) != n {
		x.t.Errorf("%d jobs have fetched the log, want %d: %v", len(got), n, got)
	}
}

func TestKeeperGetsTheSameEntriesFromProofs(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		want := x.runPipeline("a", false)
		x.w.UseProofs()
		if diff := cmp.Diff(want, x.runPipeline("b", true)); diff != "" {
			t.Error(diff)
		}
		x.wantFallbacks(2)
	})
}

// runPipeline publishes to a new repository, and returns the results and the new entries.
func (x *team) runPipeline(repo string, usesProofs bool) (results []string) {
	x.server.Follow(x.laptop, repo+":*")
	ctx, key, author := x.t.Context(), x.laptop.CIKey(), ledger.AuthorID(x.laptop.Author())
	log := x.server.Node.Primary().Ledger
	before, _ := log.Head(author)
	one, two := x.image(100), x.image(100)
	for _, step := range []struct {
		image                *world.Image
		tag, readme, revokes string
		needsLog             bool
	}{
		{image: one, tag: "1", readme: "one", revokes: "latest"},
		{image: two, tag: "2", readme: "two"},
		{image: two, tag: "2"},
		{image: two, tag: "2.0", readme: "two", needsLog: true},
		{image: one, tag: "3", needsLog: true},
	} {
		job := x.w.Job(key)
		req := api.PublishRequest{Source: "oci:" + step.image.Dir, Readme: step.readme}
		req.As, req.AlsoAs = repo+":"+step.tag, []string{repo + ":latest"}
		p, err := job.API().Publish(ctx, req, nil)
		x.must(nil, err)
		results = append(results, fmt.Sprint(p.Entry-before.Size, p.Existed, p.RevokedWarning != ""))
		if step.revokes != "" {
			x.laptop.CIKey()
			x.must(x.laptop.API().Revoke(ctx, api.RevokeRequest{Target: "me/" + repo + ":" + step.revokes}))
			time.Sleep(2 * time.Minute) // for gossip, notices and comparisons
		}
		if job.HasOwnLog() != (step.needsLog || !usesProofs) {
			x.t.Errorf("%s: the job has the log: %t", req.As, job.HasOwnLog())
		}
		job.Stop()
	}
	x.must(nil, log.EntriesOf(ctx, author, before.Size, func(e *ledger.Entry) error {
		if results = append(results, e.Type); e.Release != nil {
			results = append(results, e.Release.Tag)
		}
		return nil
	}))
	return results
}

func TestKeeperCannotShowAJobAnOldLog(t *testing.T) {
	for _, witness := range []string{"the key", "the DHT"} {
		t.Run(witness, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				x.w.UseProofs()
				x.publish(x.laptop, "app:1", x.image(100))
				oldKey, snapshot := x.laptop.CIKey(), x.clone(x.server)
				job := x.w.Job(oldKey)
				x.publish(job, "app:2", x.image(100))
				newKey := x.laptop.CIKey()
				if job.Stop(); witness == "the DHT" {
					job = x.w.Job(oldKey)
					time.Sleep(10 * time.Second) // it hears of the head
				}
				x.laptop.Stop()
				x.server.Stop()
				x.server.Config.Home = snapshot.Config.Home
				x.server.Start()
				if witness == "the key" {
					job = x.w.Job(newKey)
				}
				x.wantError(job.StartPublish("app:3", x.image(100)).Wait().Err, api.ErrBehind.Error())
			})
		})
	}
}

func TestKeeperTellsAJobTheBytesOfItsLog(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		x.w.UseProofs()
		for i := range 5 {
			x.publish(x.laptop, fmt.Sprint("app:", i), x.image(100))
		}
		job := x.w.Job(x.laptop.CIKey(), func(cfg *node.Config) { cfg.Quota.Max = quota.Room{Entries: 1000, Bytes: 4000} })
		if x.publish(job, "app:5", x.image(100)).QuotaWarning == "" || job.HasOwnLog() {
			t.Errorf("no warning, or the job has fetched the log: %v", x.w.Fallbacks())
		}
	})
}
