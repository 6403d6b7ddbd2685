package scenarios

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// damageBlob changes four bytes of a stored blob. The result reports whether the file is intact again.
func damageBlob(t testing.TB, n *testnet.Node, d digest.Digest) (healed func() bool) {
	t.Helper()
	path := filepath.Join(n.Home(), "blobs", "sha256", d.Encoded())
	isIntact := func(path string) bool {
		b, err := os.ReadFile(path)
		return err == nil && digest.FromBytes(b) == d
	}
	healed = func() bool {
		return isIntact(filepath.Join(n.Home(), "staging", "unsynced", d.Encoded())) || isIntact(path)
	}
	testnet.Await(t, "the blob", func() bool { return isIntact(path) })
	if err := overwrite(path, 0, 4); err != nil || healed() {
		t.Fatalf("cannot damage %s: %v", d, err)
	}
	return healed
}

func TestThreatDamagedBlobInCache(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 84, Layers: []int64{300_000}}.Lay(t)
		o.Push(l, "1")
		nodes := onOneLAN(testnet.New(t, 2))
		p, neighbour := fixture.NewPuller(t, nodes.Node(0)), fixture.NewPuller(t, nodes.Node(1))
		name, layer := o.Host+"/org/app", fixture.LargestBlob(l)
		p.Pull(name + ":1")
		p.WantAllBlobs(name, l)

		healed := damageBlob(t, p.Node, layer)
		p.Get(name+"/manifests/1", math.MaxInt64)
		p.Get(name+"/blobs/"+layer.String(), math.MaxInt64)
		p.AwaitRecord(name+":1", func(r api.PullRecord) bool {
			return r.State == "failed" && strings.Contains(r.Why, "damaged")
		})
		testnet.Await(t, "the repair after a client's pull", healed)

		healed = damageBlob(t, p.Node, layer)
		neighbour.Pull(name + ":1")
		neighbour.WantAllBlobs(name, l)
		testnet.Await(t, "the repair after a neighbour's pull", healed)

		for _, ref := range []string{"1", l.Root.Digest.String()} {
			healed = damageBlob(t, p.Node, l.Root.Digest)
			if p.Get(name+"/manifests/"+ref, math.MaxInt64); !healed() {
				t.Errorf("a pull of %s leaves the manifest damaged", ref)
			}
		}
		for d := range l.Blobs {
			healed = damageBlob(t, p.Node, d)
			if p.Node.Fetch(name + ":1"); !healed() {
				t.Errorf("a fetch leaves %s damaged", d)
			}
		}
	})
}

func TestThreatDamagedBlobOfRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		l := testnet.Image{Seed: 85, Layers: []int64{900_000}}.Lay(t)
		image, layer := alice.PublishLayout("app:1", l), fixture.LargestBlob(l)
		healed := damageBlob(t, alice, layer)
		if alice.PublishLayout("app:1", l); !healed() {
			t.Fatal("publishing again leaves the layer damaged")
		}
		name := bob.Fetch(image.Magnet).Author + "/app"
		for d := range l.Blobs {
			healed = damageBlob(t, bob, d)
			if bob.Fetch(image.Magnet); !healed() {
				t.Errorf("a fetch leaves %s damaged", d)
			}
		}

		healed = damageBlob(t, bob, layer)
		fixture.NewPuller(t, bob).Get(name+"/blobs/"+layer.String(), math.MaxInt64)
		testnet.Await(t, "the repair after a client's pull", healed)
	})
}

func TestPullByDigestReplacesLostLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		bob := fixture.NewPuller(t, nodes.Node(1))
		l := testnet.Image{Seed: 86, Layers: []int64{900_000}}.Lay(t)
		name := bob.Node.Fetch(nodes.Node(0).PublishLayout("app:1", l).Magnet).Author + "/app"
		if err := os.Remove(layerFile(t, bob.Node)); err != nil {
			t.Fatal(err)
		}
		bob.Pull(name + "@" + l.Root.Digest.String())
		bob.WantAllBlobs(name, l)
	})
}

func TestThreatDamagedBlobSentToPeer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		l := testnet.Image{Seed: 87, Layers: []int64{2 << 20}}.Lay(t)
		image, layer := alice.PublishLayout("app:1", l), fixture.LargestBlob(l)
		damageBlob(t, alice, layer)
		req := api.FetchRequest{Target: image.Magnet}
		if _, err := bob.Primary().Fetch(t.Context(), req, nil); err == nil {
			t.Fatal("bob accepts a damaged layer")
		}
		testnet.Await(t, "the layer to be set aside", func() bool { return !fixture.NewPuller(t, alice).Has(layer) })
	})
}

// Damage to the files that list an image's layers must not let the collector delete those layers.
func TestCollectorKeepsLayersOfDamagedImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		l := testnet.Image{Seed: 88, Layers: []int64{90_000}}.Lay(t)
		n.PublishLayout("app:1", l)
		layer, store := fixture.LargestBlob(l), n.Primary().Blobs
		err := store.Walk(func(d digest.Digest, _ int64) error {
			if d != layer {
				damageBlob(t, n, d)
				_ = store.Check(t.Context(), d) // sets it aside
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		n.Restart()
		fixture.Collect(t, n, -1)
		if !fixture.NewPuller(t, n).Has(layer) {
			t.Error("the intact layer was collected")
		}
	})
}
