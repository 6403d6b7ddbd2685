//go:build long

package cache

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestImmutableTagKeepsItsDigest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		first, second, refused := x.image(100), x.image(100), x.image(100)
		x.setImmutable("app:v*", true)
		job := x.w.Job(x.laptop.CIKey())
		x.publish(job, "app:v1", first)
		x.publish(job, "app:latest", first)
		x.publish(job, "app:latest", second)
		x.publish(job, "app:v1", first)
		x.must(nil, job.StartAttach("app:v1", first, "signature", 100).Wait().Err)
		x.must(nil, job.StartAttach("app:v1", first, "sbom", 100).Wait().Err)

		x.wantImmutable(job.StartPublish("app:v1", refused).Wait().Err, "app:v1")
		x.wantImmutable(x.w.Job(x.laptop.CIKey()).StartPromote("app:latest", "app:v1", second).Wait().Err, "app:v1")
		several := api.PublishRequest{Source: "oci:" + refused.Dir, As: "me/app:v2", AlsoAs: []string{"me/app:v1"}}
		_, err := job.API().Publish(t.Context(), several, nil)
		x.wantImmutable(err, "app:v1")
		if x.server.Has(refused) || slices.Contains(x.tagsAtKeeper("app"), "v2") {
			t.Error("a refused image was uploaded or released")
		}

		x.must(x.laptop.API().Revoke(t.Context(), api.RevokeRequest{Target: "me/app:v1"}))
		x.server.Follow(x.laptop, "app:v*")
		x.server.Restart()
		x.wantImmutable(x.laptop.StartPublish("app:v1", refused).Wait().Err, "app:v1")

		x.setImmutable("app:v*", false)
		x.server.Restart()
		x.publish(x.laptop, "app:v1", refused)
	})
}
