package cache

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// layChart writes a Helm chart as an OCI layout. With inIndex, its root is an index that lists the chart.
func layChart(t *sim.T, inIndex bool) *testnet.Layout {
	l := &testnet.Layout{Dir: t.TempDir(), Blobs: map[digest.Digest]int64{}}
	write := func(path string, v any) []byte {
		b, err := json.Marshal(v)
		if path == "" {
			path = l.Path(digest.FromBytes(b))
		}
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, b, 0o600)); err != nil {
			t.Fatal(err)
		}
		return b
	}
	put := func(mediaType string, v any) ocispec.Descriptor {
		b := write("", v)
		l.Blobs[digest.FromBytes(b)] = int64(len(b))
		return ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	}
	version := specs.Versioned{SchemaVersion: 2}
	indexOf := func(d ocispec.Descriptor) ocispec.Index {
		return ocispec.Index{Versioned: version, MediaType: ocispec.MediaTypeImageIndex, Manifests: []ocispec.Descriptor{d}}
	}
	l.Root = put(ocispec.MediaTypeImageManifest, ocispec.Manifest{
		Versioned: version,
		MediaType: ocispec.MediaTypeImageManifest,
		Config:    put("application/vnd.cncf.helm.config.v1+json", map[string]string{"name": "chart"}),
		Layers:    []ocispec.Descriptor{put("application/vnd.cncf.helm.chart.content.v1.tar+gzip", l.Dir)},
	})
	if inIndex {
		l.Root = put(ocispec.MediaTypeImageIndex, indexOf(l.Root))
	}
	write(filepath.Join(l.Dir, ocispec.ImageIndexFile), indexOf(l.Root))
	write(filepath.Join(l.Dir, ocispec.ImageLayoutFile), ocispec.ImageLayout{Version: ocispec.ImageLayoutVersion})
	return l
}

func TestPinForPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		m, author := site[0], site[1]
		single := w.Registry.PushImage("org/single:1", testnet.Image{Layers: []int64{1000}, Architecture: "s390x"})
		for _, follow := range []bool{false, true} {
			req := api.PinRequest{Target: single.Name, Follow: follow, Platform: "linux/arm64"}
			if _, err := m.API().Pin(t.Context(), req, nil); err == nil || !strings.Contains(err.Error(), "linux/s390x") {
				t.Errorf("Pin(%+v) = %v, want an error that names the image's platform", req, err)
			}
		}
		if all, err := m.API().Pins(t.Context()); err != nil || len(all.Pins)+len(all.Follows) > 0 {
			t.Errorf("Pins() = %+v, %v after failures, want none", all, err)
		}

		chart := w.Registry.Tag("org/chart:1", w.Load(layChart(t, false)))
		index := w.Registry.Tag("org/index:1", w.Load(layChart(t, true)))
		released := author.PublishImage("chart:1", layChart(t, false))
		m.AwaitLog(author)
		for _, c := range []struct {
			img      *world.Image
			platform string
		}{{single, ""}, {single, "linux/s390x"}, {chart, "arm64"}, {index, "arm64"}, {index, ""}, {released, "arm64"}} {
			for _, follow := range []bool{false, true} {
				req := api.PinRequest{Target: c.img.Name, Follow: follow, Platform: c.platform}
				if p, err := m.API().Pin(t.Context(), req, nil); err != nil || !p.Whole || !m.Has(c.img) {
					t.Errorf("Pin(%+v) = %+v, %v, want all of it pinned", req, p, err)
				}
			}
		}
	})
}
