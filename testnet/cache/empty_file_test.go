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

// oras pushes an empty file as a layer without bytes.
var withEmptyFile = testnet.Image{Blobs: []testnet.Blob{{MediaType: "text/plain", Data: []byte{}}}}

// The download of an empty file must end before a command reports success.
func TestArtifactWithEmptyFile(t *testing.T) {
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
				notes := w.Registry.PushImage("org/notes:1", withEmptyFile)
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

// A client's first pull of a release must not wait for a first byte that does not exist.
func TestPullOfEmptyFile(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		notes := site[0].PublishImage("notes:1", w.Registry.PushImage("org/notes:1", withEmptyFile).Layout)
		began := time.Now()
		site[1].Pull(notes.Name).WantImage(notes)
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("the pull took %v of virtual time", took)
		}
	})
}
