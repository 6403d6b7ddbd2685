package cache

import (
	"cmp"
	"flag"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/robustness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

var robustnessSeeds = flag.String("seeds", "0,1,7", "seeds of TestRobustness, such as 7 or 1-200,305")

func TestRobustness(t *testing.T) {
	t.Parallel()
	for part := range strings.SplitSeq(*robustnessSeeds, ",") {
		from, to, _ := strings.Cut(part, "-")
		first, err1 := strconv.ParseUint(from, 10, 32)
		last, err2 := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if err1 != nil || err2 != nil || last < first {
			t.Fatalf("-seeds: %q is not a number or a range such as 1-200", part)
		}
		for seed := first; seed <= last; seed++ {
			t.Run(fmt.Sprint("direct-", seed), func(t *testing.T) {
				sim.Run(t, func(t *sim.T) { robustness.CompareWithDirect(t, seed) })
			})
			t.Run(fmt.Sprint("authors-", seed), func(t *testing.T) {
				sim.Run(t, func(t *sim.T) { robustness.RunAuthors(t, seed) })
			})
			t.Run(fmt.Sprint("site-", seed), func(t *testing.T) {
				sim.Run(t, func(t *sim.T) { robustness.Run(t, seed) })
			})
		}
	}
}

// While the registry is silent, a node that has just started uses the members that it meets later.
func TestPullFindsLateMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Silence()
		time.AfterFunc(2*time.Second, w.Partition(site[1]))
		site[1].Restart()
		site[1].Pull(app.Name).WantImage(app).WantWithin(30 * time.Second)
	})
}

// If the registry fails, the node asks slow and skipped members again.
func TestPullAsksPausedMemberAgain(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		thaw := site[0].Freeze()
		early := site[1].StartPull(app.Name)
		time.Sleep(2 * time.Second)
		early.HangUp()
		thaw()
		site[1].Pull(app.Name).WantImage(app)
	})
}

// A node that stops does not blame its clients.
func TestStoppingNodeIsUnavailable(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		app := w.Registry.Push("org/app:1.0", 100_000)
		m.Skopeo().HangUpAfter(1).Pull(app.Name)
		time.Sleep(time.Minute) // the node has closed the layer's probe
		w.Registry.Silence()
		p := m.Skopeo().StartPullBlob(app.Name, fixture.LargestBlob(app.Layout))
		time.Sleep(time.Second)
		m.Stop()
		p.WantStatus(http.StatusServiceUnavailable)
	})
}

// In an outage, members get the layers that a node cached just before a crash.
func TestCrashKeepsLayersShared(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Kill()
		site[0].Start()
		site.AwaitMembers()
		site[1].Pull(app.Name).WantImage(app)
	})
}

// Both halves have enough peers to stop bootstrapping, and libp2p backs off from the failed dials.
func TestPartitionHealsQuickly(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(10)
		app := w.Registry.Push("org/app:1.0", 100_000)
		heal := w.Partition(site[:5]...)
		site[0].Pull(app.Name).WantImage(app)
		time.Sleep(3 * time.Minute)
		heal()
		healed := time.Now()
		if site.AwaitMembers(); time.Since(healed) > 15*time.Second {
			t.Errorf("the members met again after %v", time.Since(healed))
		}
		site[9].Pull(app.Name).WantImage(app)
		w.Registry.WantCopies(app, 1.01)
	})
}
