package leakcheck

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// publicLayer is the only public layer, and its unpacked content.
type publicLayer struct{ content, unpacked string }

func (l publicLayer) IsPublic(_ context.Context, d digest.Digest) bool {
	return d == digest.FromString(l.content)
}

func (l publicLayer) HasDiffID(_ context.Context, _, diffID digest.Digest) bool {
	return diffID == digest.FromString(l.unpacked)
}

func openBlobs(t *testing.T) *blobs.Store {
	t.Helper()
	store, err := blobs.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// putManifest stores a manifest whose only layer has the given content, and is said to unpack to unpacked.
func putManifest(t *testing.T, store *blobs.Store, layer, unpacked string) digest.Digest {
	t.Helper()
	config := put(t, store, fmt.Sprintf(`{"rootfs":{"diff_ids":[%q]}}`, digest.FromString(unpacked)))
	return put(t, store, fmt.Sprintf(`{"config":{"digest":%q},"layers":[{"digest":%q,"size":%d}]}`,
		config, digest.FromString(layer), len(layer)))
}

func put(t *testing.T, store *blobs.Store, doc string) digest.Digest {
	t.Helper()
	d, _, err := store.Ingest(t.Context(), digest.SHA256, strings.NewReader(doc))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// A layer from a private network may be published only if a public image has it too.
func TestCheck(t *testing.T) {
	t.Parallel()
	dir, private := t.TempDir(), openBlobs(t)
	putManifest(t, private, "old", "old")
	if err := Track(dir, "acme", private, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	putManifest(t, private, "new", "new")

	refused := api.ErrFromPrivate
	for _, tt := range []struct {
		name, layer string
		listed      string // the layer of another image, whose config gives it the same diff ID
		public      publicLayer
		want        error
	}{
		{"unrelated layer", "other", "", publicLayer{}, nil},
		{"stored before tracking", "old", "", publicLayer{}, refused},
		{"stored while tracking", "new", "", publicLayer{}, refused},
		{"public", "new", "new", publicLayer{"new", "new"}, nil},
		{"only listed", "new", "new", publicLayer{}, refused},
		{"public in another compression", "new", "packed", publicLayer{"packed", "new"}, nil},
		{"private in another compression", "new", "packed", publicLayer{"", "new"}, refused},
		{"false diff ID", "new", "packed", publicLayer{"packed", "other"}, refused},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			c := Checker{Dir: dir, Target: Network{Blobs: openBlobs(t), Layers: tt.public}}
			root := putManifest(t, c.Target.Blobs, tt.layer, tt.layer)
			c.Target.EachImage = func(_ context.Context, f func(api.ImageHere)) error {
				f(api.ImageHere{Magnet: "magnet:", Digest: putManifest(t, c.Target.Blobs, tt.listed, tt.layer).String()})
				return nil
			}
			if err := c.Check(t.Context(), root, ""); !errors.Is(err, tt.want) {
				t.Errorf("got %v, want %v", err, tt.want)
			}
		})
	}
}
