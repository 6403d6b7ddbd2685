package cache

import (
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// oras pushes an empty file as a layer without bytes. Its download must end before a command reports success.
func TestArtifactWithEmptyFile(t *testing.T) {
	artifact := testnet.Image{Blobs: []testnet.Blob{{MediaType: "text/plain", Data: []byte{}}}}
	for name, get := range map[string]func(t *sim.T, c *api.Client, name string) error{
		"fetch": func(t *sim.T, c *api.Client, name string) error {
			_, err := c.Fetch(t.Context(), api.FetchRequest{Target: name}, nil)
			return err
		},
		"pin": func(t *sim.T, c *api.Client, name string) error {
			_, err := c.Pin(t.Context(), api.PinRequest{Target: name}, nil)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				m := w.Site(1)[0]
				notes := w.Registry.PushImage("org/notes:1", artifact)
				w.Registry.Delay(100 * time.Millisecond)
				if err := get(t, m.API(), notes.Name); err != nil {
					t.Fatal(err)
				}
				if _, err := m.Node.Primary().Blobs.Stat(digest.FromBytes(nil)); err != nil {
					t.Errorf("the empty file is not stored: %v", err)
				}
			})
		})
	}
}
