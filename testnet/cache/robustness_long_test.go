//go:build long

package cache

import (
	"cmp"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/robustness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

var seedsFlag = flag.String("seeds", "", "seeds of TestRobustness and TestUnsteadyLink, such as 7 or 1-200,305")

// seeds returns those of the flag, or else of sample.
func seeds(t *testing.T, sample string) (all []uint64) {
	for part := range strings.SplitSeq(cmp.Or(*seedsFlag, sample), ",") {
		from, to, _ := strings.Cut(part, "-")
		first, err1 := strconv.ParseUint(from, 10, 32)
		last, err2 := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if err1 != nil || err2 != nil || last < first {
			t.Fatalf("-seeds: %q is not a number or a range such as 1-200", part)
		}
		for seed := first; seed <= last; seed++ {
			all = append(all, seed)
		}
	}
	return all
}

func TestRobustness(t *testing.T) {
	t.Parallel()
	for _, seed := range seeds(t, "0,1,7") {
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

func TestRobustnessWithProofs(t *testing.T) {
	t.Parallel()
	for _, seed := range seeds(t, "1") {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) { robustness.RunAuthorsWithProofs(t, seed) })
		})
	}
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
