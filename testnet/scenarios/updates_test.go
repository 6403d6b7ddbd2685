package scenarios

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An update that changes one file in a hundred downloads only the change.
func TestUpdateCostsWhatChanged(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		first := bob.Fetch(alice.Publish("app:1", fixture.VersionedImage(t, 71, -1)).Magnet)
		if first.BytesFromPeers < 8_000_000 {
			t.Errorf("the first release took %d bytes from peers", first.BytesFromPeers)
		}
		second := bob.Fetch(alice.Publish("app:1", fixture.VersionedImage(t, 71, 50)).Magnet)
		if second.BytesFromPeers > 200_000 || second.BytesFromDisk < 7_800_000 {
			t.Errorf("the second release took %d bytes from peers, and %d were here", second.BytesFromPeers, second.BytesFromDisk)
		}
	})
}

// An update pulled through the node's registry also downloads only the changes, as the list of pulls shows.
func TestPulledUpdateCostsWhatChanged(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, bob := nodes.Node(0), nodes.Node(1)
		first := alice.Publish("app:1", fixture.VersionedImage(t, 72, -1))
		bob.Fetch(first.Magnet)
		layout := fixture.VersionedImage(t, 72, 50).Lay(t)
		alice.PublishLayout("app:2", layout)
		fixture.AwaitSameLog(t, first.Author, 3, nodes.Nodes()...)
		p, name := fixture.NewPuller(t, bob), first.Author+"/app"
		if _, err := p.Request(transfers.PullRequest{Target: name + ":2", Client: "docker"}); err != nil {
			t.Fatal(err)
		}
		p.WantAllBlobs(name, layout)
		testnet.AwaitNil(t, "the pull to be told", func() error {
			list, err := bob.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{})
			if err != nil {
				return err
			}
			if len(list) != 1 || list[0].State != api.PullDone || list[0].FromPeers > 200_000 || list[0].FromDisk < 7_800_000 {
				return fmt.Errorf("the list is %+v", list)
			}
			return nil
		})
		if n := bob.Primary().Updater.ReusedBytes.Load(); n < 7_800_000 {
			t.Errorf("%d bytes are said to have been found", n)
		}
	})
}

// On a fast link, an update of a compressed layer is downloaded in full, and correctly.
func TestCompressedUpdateComesWhole(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		for i := range 2 {
			img := fixture.VersionedImage(t, 73, i)
			var b bytes.Buffer
			w := gzip.NewWriter(&b)
			_, err := w.Write(img.Blobs[0].Data)
			if err := errors.Join(err, w.Close()); err != nil {
				t.Fatal(err)
			}
			img.Blobs[0] = testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: b.Bytes(), DiffID: digest.FromBytes(img.Blobs[0].Data)}
			p := alice.Publish("app:1", img)
			if want := int64(i * b.Len()); p.CompressedToUpdate != want {
				t.Errorf("release %d changes %d compressed bytes, want %d", i, p.CompressedToUpdate, want)
			}
			if got := bob.Fetch(p.Magnet); got.BytesFromPeers < int64(b.Len()) {
				t.Errorf("%d of %d bytes came from peers", got.BytesFromPeers, b.Len())
			}
		}
	})
}

// Publish predicts the download size of an update correctly.
func TestPublishTellsWhatAnUpdateCosts(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		v1, v2 := fixture.VersionedImage(t, 74, -1).Lay(t), fixture.VersionedImage(t, 74, 50).Lay(t)
		first := alice.PublishLayout("app:1", v1)
		if first.ToUpdate != 0 {
			t.Errorf("the first release is said to be an update of %d bytes", first.ToUpdate)
		}
		bob.Fetch(first.Magnet)

		second := alice.PublishLayout("app:2", v2)
		if again := alice.PublishLayout("app:latest", v2); again.ToUpdate != 0 {
			t.Errorf("another tag for the last release is said to cost %d bytes", again.ToUpdate)
		}
		got := bob.Fetch(second.Magnet)
		if second.ToUpdate < 80_000 || second.ToUpdate > 200_000 || got.BytesFromPeers > second.ToUpdate+100_000 {
			t.Errorf("it costs %d bytes, and %d came from peers", second.ToUpdate, got.BytesFromPeers)
		}
	})
}

// An interrupted update resumes with only the missing bytes, rather than whole pieces.
func TestUpdateResumes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { cfg.UploadLimit = 2 << 20 }).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		bob.Fetch(alice.Publish("app:1", fixture.VersionedImage(t, 75)).Magnet)
		var changed []int
		for i := 0; i < 100; i += 2 {
			changed = append(changed, i)
		}
		second := alice.Publish("app:1", fixture.VersionedImage(t, 75, changed...)).Magnet
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		_, err := bob.Primary().Fetch(ctx, api.FetchRequest{Target: second}, func(p api.Progress) {
			if p.Total > 1<<20 && p.Done > 0 { // the first piece verified
				cancel()
			}
		})
		if err == nil {
			t.Fatal("it was not cut short")
		}
		if got := bob.Fetch(second); got.BytesFromPeers > 4_300_000 {
			t.Errorf("%d bytes came from peers, and 4 MB had changed", got.BytesFromPeers)
		}
	})
}
