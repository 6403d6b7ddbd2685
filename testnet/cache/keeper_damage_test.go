package cache

import (
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Nobody has another copy of the damaged layer, so the repair fails.
func TestDamageCostsNoOtherReplacedFile(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size, small = 200_000, 5000
		x := newTeam(t, world.Quota(4*size+size/2))
		job := x.w.Job(x.laptop.CIKey())
		damaged := x.publish(job, "app:1", x.w.Registry.Push("org/source:1", size, small)).Image
		job.Stop()
		intact := x.publish(x.laptop, "app:1", x.image(size)).Image
		x.publish(x.laptop, "app:1", x.image(size))
		for d, n := range damaged.Blobs {
			if n == small {
				x.server.Corrupt(d)
			}
		}
		x.backUp() // finds the damage
		time.Sleep(time.Hour)
		if !x.server.Has(intact) {
			t.Fatal("the repair has evicted an intact release")
		}

		x.wantError(x.laptop.StartPublish("app:2", x.image(4*size)).Wait().Err, "full")
		if lost, err := x.server.API().LostBlobs(t.Context()); err != nil || lost.Count != 1 {
			t.Fatalf("a refused release has displaced the damaged one: %+v, %v", lost, err)
		}

		time.Sleep(time.Minute)
		if got := x.publish(x.laptop, "app:2", x.image(3*size)).Displaced; !strings.Contains(got, damaged.Root.Digest.String()) {
			t.Errorf("publish names only %q", got)
		}
	})
}

func TestDamagedReleaseGoesAfterTheCacheAndBeforeIntactOnes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size, small = 200_000, 5000
		x := newTeam(t, world.Quota(4*size+size/2))
		intact := x.publish(x.laptop, "app:1", x.image(size)).Image
		job := x.w.Job(x.laptop.CIKey())
		damaged := x.publish(job, "app:1", x.w.Registry.Push("org/source:1", size, small)).Image
		job.Stop()
		x.publish(x.laptop, "app:1", x.image(size))
		for d, n := range damaged.Blobs {
			if n == small {
				x.server.Corrupt(d)
			}
		}
		x.backUp() // finds the damage
		time.Sleep(time.Hour)
		cached := x.w.Registry.Push("org/other:1", size)
		x.server.Pull(cached.Name).WantImage(cached)
		time.Sleep(5 * time.Minute) // for completion
		if !x.server.Has(cached) {
			t.Fatal("nothing is cached")
		}

		if got := x.publish(x.laptop, "app:2", x.image(size)).Displaced; got != "" || x.server.Has(cached) {
			t.Errorf("publish has displaced %q, and not only the cache", got)
		}
		got := x.publish(x.laptop, "app:3", x.image(size)).Displaced
		if !x.server.Has(intact) || !strings.Contains(got, damaged.Root.Digest.String()) {
			t.Errorf("publish has displaced %q, and not the damaged release", got)
		}
		if lines := x.server.Logged("evicted a damaged replaced release"); len(lines) != 1 {
			t.Errorf("the keeper has logged %q", lines)
		}
	})
}
