package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Both nodes have refused and deleted the image by the time that it is valid again.
func TestRevokedImageIsReleasedAgain(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.NoSecret)
		author, reader := site[0], site[1]
		img := author.Publish("app:1", 1000)
		reader.Pull(img.Name).WantImage(img)
		time.Sleep(time.Minute)

		if _, err := author.API().Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		for _, m := range site {
			if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64)}, nil); err != nil {
				t.Fatal(err)
			}
			if m.Has(img) {
				t.Fatalf("%s still has the revoked image", m)
			}
		}

		author.PublishImage("app:1", img.Layout)
		time.Sleep(time.Minute)
		reader.Pull(img.Name).WantImage(img)
	})
}
