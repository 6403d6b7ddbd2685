package scenarios

import (
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// The image list has each image once, largest first. Its totals match the disk usage even if images share layers.
func TestImagesHere(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		shared := testnet.Image{Seed: 710, Layers: []int64{3 << 20}}
		other := shared
		other.Title = "another image with the same layer"
		first := net.Node(0).Publish("app:1.0", shared)
		second := net.Node(0).Publish("app:2.0", other)
		n := net.Node(1)
		n.Fetch(first.Magnet)
		n.Fetch(second.Magnet)
		own := n.Publish("mine:1", testnet.Image{Seed: 711, Layers: []int64{4 << 20}})
		_, c := fixture.FetchQueueOf(t, n)
		if _, err := c.Pin(t.Context(), api.PinRequest{Target: second.Digest}, nil); err != nil {
			t.Fatal(err)
		}
		var here api.ImagesHere
		testnet.Await(t, "the pin to be told", func() (pinned bool) {
			var err error
			if here, err = c.Images(t.Context(), api.ImagesRequest{}); err != nil {
				t.Fatal(err)
			}
			return slices.ContainsFunc(here.Images, func(i api.ImageHere) bool { return i.Pinned })
		})
		if here.Total != 3 || len(here.Images) != 3 || here.Images[0].Digest != own.Digest {
			t.Fatalf("the images are %+v", here)
		}
		kinds := map[string]string{own.Digest: "published", first.Digest: "fetched", second.Digest: "pinned"}
		for _, i := range here.Images {
			if i.Kind != kinds[i.Digest] || i.Ref == i.Digest || i.Magnet == "" || i.Used.IsZero() {
				t.Errorf("an image is told of as %+v", i)
			}
		}
		sum, images := int64(0), 0
		for _, k := range here.Kinds {
			sum, images = sum+k.Bytes, images+k.Images
		}
		taken := sizeOf(t, n.Home())
		if sum != here.Bytes || images != 3 || abs(taken-sum) > taken/20 {
			t.Errorf("%d bytes in %d images by kind, %d in all, and the directory has %d", sum, images, here.Bytes, taken)
		}
		page, err := c.Images(t.Context(), api.ImagesRequest{Kind: "fetched", Limit: 5})
		if err != nil || page.Total != 1 || page.Images[0].Digest != first.Digest || page.Bytes <= 0 || page.Bytes >= page.Images[0].Size {
			t.Errorf("those fetched are %+v (%v)", page, err) // its layer counts with the pinned one
		}
		if _, err := c.Images(t.Context(), api.ImagesRequest{Kind: "nothing"}); err == nil {
			t.Error("there are images of no kind")
		}
	})
}

// An image that several authors have released is listed under the user's own name for it.
func TestImagesHaveOnesOwnName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		image := testnet.Image{Seed: 712, Layers: []int64{1 << 20}}
		theirs := net.Node(0).Publish("app:1.0", image)
		n := net.Node(1)
		n.Fetch(theirs.Magnet)
		own := n.Publish("mine:1", image)
		if own.Digest != theirs.Digest {
			t.Fatalf("two images: %s and %s", own.Digest, theirs.Digest)
		}
		_, c := fixture.FetchQueueOf(t, n)
		testnet.Await(t, "the list to have the new name", func() bool {
			here, err := c.Images(t.Context(), api.ImagesRequest{})
			if err != nil {
				t.Fatal(err)
			}
			return len(here.Images) == 1 && here.Images[0].Ref == "me/mine:1" && len(here.Images[0].Names) == 1
		})
	})
}

func abs(n int64) int64 { return max(n, -n) }

// sizeOf is what du counts.
func sizeOf(t testing.TB, dir string) (sum int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			sum += min(info.Size(), blocksOf(info)*512)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

func blocksOf(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Blocks }
