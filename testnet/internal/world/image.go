package world

import (
	"fmt"
	"os"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// An Image is an image that was pushed to the registry, or published by a member.
type Image struct {
	*testnet.Layout
	// Name is HOST/REPO:TAG or AUTHOR/REPO:TAG, for clients and commands. The tag may have moved since.
	Name string
}

// ByDigest returns the image's name with its digest in place of the tag.
func (i *Image) ByDigest() string {
	repo, _ := splitName(i.Name)
	return repo + "@" + i.Root.Digest.String()
}

// Size returns the size of all blobs, in bytes.
func (i *Image) Size() (total int64) {
	for _, size := range i.Blobs {
		total += size
	}
	return total
}

// Publish releases a new image as REPO:TAG of the member's author.
func (m *Member) Publish(name string, layerSizes ...int64) *Image {
	m.w.t.Helper()
	l := m.w.build(testnet.Image{Layers: layerSizes})
	p, err := m.API().Publish(m.w.t.Context(), api.PublishRequest{Source: "oci:" + l.Dir, As: "me/" + name}, nil)
	m.w.must(err)
	m.w.Logf("%s publishes %s as %.15s", m, name, l.Root.Digest)
	return &Image{Layout: l, Name: p.Author + "/" + name}
}

// build makes an image, and remembers its bytes. Without a seed, it gets one that no other image has.
func (w *World) build(spec testnet.Image) *testnet.Layout {
	w.t.Helper()
	if w.images++; spec.Seed == 0 {
		spec.Seed = w.images << 32
	}
	l := spec.Lay(w.t)
	for d := range l.Blobs {
		b, err := os.ReadFile(l.Path(d))
		w.must(err)
		w.blobs.Store(d, b)
	}
	return l
}

// blob returns the bytes of a blob, or nil if the world did not build it.
func (w *World) blob(d digest.Digest) []byte {
	v, _ := w.blobs.Load(d)
	b, _ := v.([]byte)
	return b
}

// shortName abbreviates an image's name for the log.
func shortName(name string) string {
	if repo, d, ok := strings.Cut(name, "@"); ok {
		name = fmt.Sprintf("%s@%.15s", repo, d)
	}
	return withoutHost(name)
}

// splitName splits an image's name before its tag or digest.
func splitName(name string) (repo, ref string) {
	if repo, ref, ok := strings.Cut(name, "@"); ok {
		return repo, ref
	}
	repo, ref, _ = strings.Cut(name, ":")
	return repo, ref
}
