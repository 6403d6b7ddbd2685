package scenarios

import (
	"bytes"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// publish does not take a private layer from the store just because its source lists the digest.
func TestPublishNeedsListedLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, o := testnet.New(t, 1).Start().Node(0), fixture.NewOrigin(t)
		l, layer := sized(t, 8201)
		pushWithout(t, o, l, layer, n)
		if err := os.WriteFile(l.Path(layer), make([]byte, l.Blobs[layer]), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, source := range []string{"oci:" + l.Dir, "docker://" + o.Host + "/org/app:1"} {
			_, err := n.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: source, As: "me/app:1"}, nil)
			if err == nil || !strings.Contains(err.Error(), layer.String()) {
				t.Errorf("%s: got %v, want an error about the layer", source, err)
			}
		}
	})
}

// Guests do not get a private layer that a public manifest lists, and its tag is incomplete for them.
func TestGuestsLackListedLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		name := o.Host + "/org/app"
		n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { forGuests(cfg, name) }).Start().Node(0)
		l, layer := sized(t, 8202)
		pushWithout(t, o, l, layer, n)
		puller, guest := fixture.NewPuller(t, n), proxyOf{t, n}
		puller.Pull(name + ":1")
		for d := range l.Blobs {
			if d != layer {
				puller.Read(name, d)
			}
		}
		root := "https://" + fixture.GuestHost + "/v2/" + name + "/manifests/" + l.Root.Digest.String()
		testnet.Await(t, "the manifest to be known as public", func() bool {
			res, err := (&http.Client{Transport: guest}).Head(root)
			return err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusOK
		})
		guest.gets("/v2/"+name+"/blobs/"+layer.String(), http.StatusNotFound)
		guest.gets("/v2/"+name+"/manifests/1", http.StatusNotFound)
	})
}

// pushWithout pushes l to o as org/app:1, except for layer, which only n stores.
func pushWithout(t testing.TB, o *fixture.Origin, l *testnet.Layout, layer digest.Digest, n *testnet.Node) {
	t.Helper()
	o.Push(l, "1")
	o.Send(http.MethodDelete, o.BlobPath(layer), "", nil)
	if err := n.Primary().Blobs.Put(t.Context(), layer, l.Blobs[layer], bytes.NewReader(o.Read(l, layer))); err != nil {
		t.Fatal(err)
	}
}
