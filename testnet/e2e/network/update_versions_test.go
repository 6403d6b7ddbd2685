//go:build e2e

package network

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// The keeper has one version, and is the only holder. The author and the reader have the other version.
func TestUpdatesBetweenVersions(t *testing.T) {
	t.Parallel()
	old, current := oldProgram(t), fixture.Program(t)
	for name, programs := range map[string][2]string{"old keeper": {old, current}, "new keeper": {current, old}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lab := newRoadLab(t)
			start := func(program string, args ...string) *roadNode {
				p, err := lab.Public(netns.Link{Delay: 2 * time.Millisecond, Rate: 20e6 / 8})
				if err != nil {
					t.Fatal(err)
				}
				args = append(args, "--reach", "public", "--mainline-dht=false")
				process := testnet.RunWithin(t, p.WithinResolving(os.DevNull), program, testnet.Home(t), args...)
				return &roadNode{Process: process, place: p, lab: lab}
			}
			keeper := start(programs[0])
			author := start(programs[1], "--bootstrap", keeper.addr())
			rule := api.PinRequest{Target: author.release("other:1", 1).author + "/app:*", Follow: true}
			if _, err := keeper.Pin(t.Context(), rule, nil); err != nil {
				t.Fatal(err)
			}
			layouts := []*testnet.Layout{gzipAndPlainLayers(t), gzipAndPlainLayers(t, 7)}
			var releases []api.Published
			for i, l := range layouts {
				req := api.PublishRequest{Source: "oci:" + l.Dir, As: fmt.Sprint("me/app:", i)}
				req.Keeper = keeper.addr()
				published, err := author.Publish(t.Context(), req, nil)
				if err != nil {
					t.Fatal(err)
				}
				releases = append(releases, published)
			}
			author.Stop()
			reader := start(programs[1], "--bootstrap", keeper.addr())
			reader.fetch(releases[0].Magnet, layouts[0], nil)
			fetched := reader.fetch(releases[1].Magnet, layouts[1], nil)
			if up, down := releases[1].BytesReused, fetched.BytesFromDisk; min(up, down) < 4_000_000 {
				t.Errorf("of 4.8 MB, the upload reused %d bytes, and the fetch %d", up, down)
			}
		})
	}
}

// gzipAndPlainLayers returns an image with two layers of 2.4 MB, in which these of 30 files have changed.
func gzipAndPlainLayers(t *testing.T, changed ...int) *testnet.Layout {
	tar := func(seed uint64) []byte { return fixture.VersionedImage(t, seed, changed...).Blobs[0].Data[:30*80_896] }
	var packed bytes.Buffer
	w, first := gzip.NewWriter(&packed), tar(1)
	_, err := w.Write(first)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return testnet.Image{Blobs: []testnet.Blob{
		{MediaType: ocispec.MediaTypeImageLayerGzip, Data: packed.Bytes(), DiffID: digest.FromBytes(first)},
		{MediaType: ocispec.MediaTypeImageLayer, Data: tar(2)},
	}}.Lay(t)
}
