package world

import (
	"archive/tar"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// An Image is an image that was pushed to the registry, or published by a member.
type Image struct {
	*testnet.Layout
	// Name is HOST/REPO:TAG or AUTHOR/REPO:TAG, for clients and commands. The tag may have moved since.
	Name string

	infohashes []string // of its torrents, computed on first use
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
	return m.PublishImage(name, m.w.build(testnet.Image{Layers: layerSizes}))
}

// PublishImage is Publish for an existing image.
func (m *Member) PublishImage(name string, l *testnet.Layout) *Image {
	m.w.t.Helper()
	p, err := m.API().Publish(m.w.t.Context(), api.PublishRequest{Source: "oci:" + l.Dir, As: "me/" + name}, nil)
	m.w.must(err)
	m.w.Logf("%s publishes %s as %.15s", m, name, l.Root.Digest)
	return &Image{Layout: l, Name: p.Author + "/" + name}
}

// TarSize is about the size of an image of [World.BuildTar]. Smaller layers have no deltas.
const TarSize = 1 << 20

// BuildTar makes an image that is in no registry yet. Its layer is a tar, as deltas need. That lacks the trailer of
// zeros, so samples work as for a compressed layer.
func (w *World) BuildTar() *Image {
	w.t.Helper()
	var layer bytes.Buffer
	archive := tar.NewWriter(&layer)
	w.must(archive.WriteHeader(&tar.Header{Name: "data", Size: TarSize}))
	_, err := io.CopyN(archive, rand.Reader, TarSize)
	w.must(errors.Join(err, archive.Flush()))
	blob := testnet.Blob{MediaType: ocispec.MediaTypeImageLayer, Data: layer.Bytes()}
	return &Image{Layout: w.build(testnet.Image{Blobs: []testnet.Blob{blob}})}
}

// build makes an image, and remembers its bytes. Without a seed, it gets one that no other image has.
func (w *World) build(spec testnet.Image) *testnet.Layout {
	w.t.Helper()
	if w.images++; spec.Seed == 0 {
		spec.Seed = w.images << 32
	}
	return w.Load(spec.Lay(w.t)).Layout
}

// Load remembers the bytes of an image, so that registries and clients can use it.
func (w *World) Load(l *testnet.Layout) *Image {
	w.t.Helper()
	for d := range l.Blobs {
		b, err := os.ReadFile(l.Path(d))
		w.must(err)
		w.blobs.Store(d, b)
	}
	return &Image{Layout: l}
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
	return strings.TrimPrefix(name, RegistryName+"/")
}

// splitName splits an image's name before its tag or digest.
func splitName(name string) (repo, ref string) {
	if repo, ref, ok := strings.Cut(name, "@"); ok {
		return repo, ref
	}
	repo, ref, _ = strings.Cut(name, ":")
	return repo, ref
}
