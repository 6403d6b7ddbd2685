package leakcheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/retention"
	"github.com/dockchains/dockchain/node/upstream"
)

type fakeRegistries struct {
	inner, login, open bool
	err                error
}

func (r fakeRegistries) IsInner(context.Context, upstream.Ref) bool         { return r.inner }
func (r fakeRegistries) HasLogin(upstream.Ref) bool                         { return r.login }
func (r fakeRegistries) IsOpen(context.Context, upstream.Ref) (bool, error) { return r.open, r.err }

func openBlobs(t *testing.T) *blobs.Store {
	t.Helper()
	store, err := blobs.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// putManifest stores a manifest whose only layer has the given content.
func putManifest(t *testing.T, store *blobs.Store, layer string) digest.Digest {
	t.Helper()
	doc := fmt.Sprintf(`{"layers":[{"digest":%q,"size":%d}]}`, digest.FromString(layer), len(layer))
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
	putManifest(t, private, "old")
	if err := Track(dir, "acme", private, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	putManifest(t, private, "new")

	released := &retention.ImageHere{Magnet: "magnet:"}
	pulled := &retention.ImageHere{Ref: "registry.example/org/app:1"}
	refused := errdefs.ErrFromPrivate
	for _, tt := range []struct {
		name, layer string
		alsoIn      *retention.ImageHere
		registries  fakeRegistries
		want        error
	}{
		{"unrelated layer", "other", nil, fakeRegistries{}, nil},
		{"stored before tracking", "old", nil, fakeRegistries{}, refused},
		{"stored while tracking", "new", nil, fakeRegistries{}, refused},
		{"already released", "new", released, fakeRegistries{}, nil},
		{"public registry", "new", pulled, fakeRegistries{}, nil},
		{"internal registry", "new", pulled, fakeRegistries{inner: true}, refused},
		{"login required", "new", pulled, fakeRegistries{login: true}, refused},
		{"login optional", "new", pulled, fakeRegistries{login: true, open: true}, nil},
		{"registry error", "new", pulled, fakeRegistries{login: true, open: true, err: io.EOF}, refused},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			c := Checker{Dir: dir, Target: Network{Blobs: openBlobs(t)}, Registries: tt.registries}
			root := putManifest(t, c.Target.Blobs, tt.layer)
			c.Target.EachImage = func(_ context.Context, f func(retention.ImageHere)) error {
				if tt.alsoIn != nil {
					img := *tt.alsoIn
					img.Digest = root.String()
					f(img)
				}
				return nil
			}
			if err := c.Check(t.Context(), root, ""); !errors.Is(err, tt.want) {
				t.Errorf("got %v, want %v", err, tt.want)
			}
		})
	}
}
