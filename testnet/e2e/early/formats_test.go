//go:build e2e

package early

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// baseLayerIn returns a base layer of its own in the given format.
func baseLayerIn(t *testing.T, format string) testnet.Blob {
	z, err := gzip.NewReader(bytes.NewReader(baseLayer(t, "true").Data))
	must(t, err)
	plain, err := io.ReadAll(z)
	must(t, err)
	plain = append(plain, make([]byte, 512*len(format))...) // for another diff ID
	blob := testnet.Blob{MediaType: ocispec.MediaTypeImageLayerZstd, DiffID: digest.FromBytes(plain)}
	parts := slices.Collect(slices.Chunk(plain, 300_000))
	switch format {
	case "tar":
		blob.MediaType, blob.Data = ocispec.MediaTypeImageLayer, plain
	case "estargz":
		var b bytes.Buffer
		for _, part := range append(parts, nil) { // its footer is an empty stream
			w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
			_, err := w.Write(part)
			must(t, err, w.Close())
		}
		blob.MediaType, blob.Data = ocispec.MediaTypeImageLayerGzip, b.Bytes()
	case "zstd":
		blob.Data = zstd.EncodeTo(nil, plain)
	case "zstd-chunked":
		for _, part := range parts {
			blob.Data = zstd.EncodeTo(blob.Data, part)
		}
		blob.Data = append(blob.Data, "\x50\x2a\x4d\x18\x03\x00\x00\x00toc"...) // a skippable frame
	}
	return blob
}

// useFormat gives the holder an image whose base layer has the given format, and returns its name.
func (l *dockerLab) useFormat(format string) string {
	l.base = baseLayerIn(l.t, format)
	image, tag := imageOn(l.t, l.base, format).Lay(l.t), "1-"+format
	l.origin.Push(image, tag)
	l.throttle(fullSpeed)
	repo := "http://" + l.holder.Addresses.Registry + "/v2/registry.example/org/app/"
	fixture.Get(l.t, repo+"manifests/"+tag)
	for d := range image.Blobs {
		fixture.Get(l.t, repo+"blobs/"+d.String())
	}
	testnet.AwaitNil(l.t, "the holder to index the layer unasked", func() error {
		_, err := os.Stat(l.indexFile())
		return err
	})
	l.throttle(2 * trickle)
	return "registry.example/org/app:" + tag
}

// Layers of every format start early, and become ordinary ones.
func TestDockerFormats(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	for _, format := range []string{"tar", "estargz", "zstd", "zstd-chunked"} {
		t.Log(format)
		image := l.useFormat(format)
		c := l.run(image)
		c.read(30)()
		wantEarly(t, l.node)
		if proofs := l.awaitOrdinary().FalseClaims; len(proofs) > 0 {
			t.Fatalf("proofs against an honest member: %+v", proofs)
		}
		c.read(10)()
		l.run(image).read(20)()
		if saved := l.docker.Must("save", image); !strings.Contains(saved, string(l.base.Data[:1<<20])) {
			t.Errorf("docker save wrote %d bytes, without the base layer", len(saved))
		}
	}
}

func TestDockerFalseIndexOfTar(t *testing.T)  { testFalseIndex(t, "tar") }
func TestDockerFalseIndexOfZstd(t *testing.T) { testFalseIndex(t, "zstd") }

func testFalseIndex(t *testing.T, format string) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	image := l.useFormat(format)
	l.lie(func(r *tarRecord) { r.Index = bytes.Replace(r.Index, []byte("data/10"), []byte("data/xx"), 1) })
	c := l.run(image)
	l.docker.Must("tag", image, app)
	c.send("sha256sum data/10")("no such file")
	l.wantConviction(c, "other files than its index")
}
