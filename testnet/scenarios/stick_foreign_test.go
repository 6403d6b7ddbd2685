package scenarios

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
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
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A toolLayout is a layout that a test edits, to imitate another tool.
type toolLayout struct {
	*testnet.Layout
	t testing.TB
}

func (l toolLayout) write(path string, v any) []byte {
	l.t.Helper()
	b, err := json.Marshal(v)
	if err := errors.Join(err, os.WriteFile(filepath.Join(l.Dir, path), b, 0o600)); err != nil {
		l.t.Fatal(err)
	}
	return b
}

func (l toolLayout) put(mediaType string, v any) image.Descriptor {
	l.t.Helper()
	b := l.write("new", v)
	d := image.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	if err := os.Rename(filepath.Join(l.Dir, "new"), l.Path(d.Digest)); err != nil {
		l.t.Fatal(err)
	}
	return d
}

func (l toolLayout) document(d image.Descriptor) *image.Document {
	l.t.Helper()
	b, readErr := os.ReadFile(l.Path(d.Digest))
	doc, err := image.Parse(d.MediaType, b)
	if err := errors.Join(readErr, err); err != nil {
		l.t.Fatal(err)
	}
	return doc
}

func (l toolLayout) artifact(content string, subject *image.Descriptor) image.Descriptor {
	return l.put(ocispec.MediaTypeImageManifest, ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, Subject: subject,
		Config: l.put(ocispec.MediaTypeEmptyJSON, struct{}{}), Layers: []image.Descriptor{l.put("application/json", content)},
	})
}

func (l toolLayout) list(entries ...image.Descriptor) {
	l.write("index.json", ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, Manifests: entries})
}

func (l toolLayout) remove(name string) {
	l.t.Helper()
	if err := os.Remove(filepath.Join(l.Dir, name)); err != nil {
		l.t.Fatal(err)
	}
}

// sources returns the layout as a folder, and as a compressed tar.
func (l toolLayout) sources() []string {
	l.t.Helper()
	var b bytes.Buffer
	compressor := gzip.NewWriter(&b)
	w, file := tar.NewWriter(compressor), filepath.Join(l.t.TempDir(), "layout.tar.gz")
	if err := errors.Join(w.AddFS(os.DirFS(l.Dir)), w.Close(), compressor.Close(), os.WriteFile(file, b.Bytes(), 0o600)); err != nil {
		l.t.Fatal(err)
	}
	return []string{"oci:" + l.Dir, "oci-archive:" + file}
}

func entryOf(d image.Descriptor, kind, name string) image.Descriptor {
	d.Annotations = map[string]string{"kind": kind, "io.containerd.image.name": name}
	return d
}

// importOne imports a file of one image, and returns the outcome for it.
func importOne(t testing.TB, n *testnet.Node, source, as string) api.StickResult {
	t.Helper()
	res, err := fixture.APIOf(n).ImportStick(t.Context(), api.StickImportRequest{Source: source, As: as}, nil)
	if err != nil || len(res.Images) != 1 {
		t.Fatalf("importing %s: got %+v, %v; want one image", source, res.Images, err)
	}
	return res
}

// hauler 2 writes no oci-layout, gives a signature its image's name, and lists each platform in manifest.json.
func TestStickOfHauler(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const name = "quay.io/org/app:1"
		l := toolLayout{testnet.Image{Layers: []int64{10}, Platforms: []string{"linux/amd64", "linux/s390x"}}.Lay(t), t}
		l.list(entryOf(l.artifact("signature", nil), "dev.hauler/sigs", name), entryOf(l.Root, "dev.hauler/imageIndex", name))
		var saved []map[string]any
		for _, platform := range l.document(l.Root).Manifests {
			doc := l.document(platform)
			var layers []string
			for _, layer := range doc.Layers {
				layers = append(layers, "blobs/sha256/"+layer.Digest.Encoded())
			}
			saved = append(saved, map[string]any{"Config": "blobs/sha256/" + doc.Config.Digest.Encoded(), "RepoTags": []string{name}, "Layers": layers})
		}
		l.write("manifest.json", saved)
		l.remove("oci-layout")

		n := testnet.New(t, 1).Start().Node(0)
		for _, source := range l.sources() {
			got := importOne(t, n, source, "").Images[0]
			if got.Ref != name || got.Digest != l.Root.Digest.String() || got.Signatures != 1 {
				t.Errorf("%s: got %+v, want %s with one signature", source, got, l.Root.Digest)
			}
			published, err := n.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: source + ":" + name, As: "app:1"}, nil)
			if err != nil || published.Digest != l.Root.Digest.String() {
				t.Errorf("publishing %s: got %s, %v; want %s", source, published.Digest, err, l.Root.Digest)
			}
		}

		l.remove("index.json")
		_, err := fixture.APIOf(n).ImportStick(t.Context(), api.StickImportRequest{Source: l.sources()[1]}, nil)
		if err == nil || !strings.Contains(err.Error(), "several images or platforms") {
			t.Errorf("without index.json: got %v, want a refusal", err)
		}
	})
}

// cosign save leaves bundles out of index.json. In any other layout, an unlisted referrer is a deleted one.
func TestStickWithUnlistedBundle(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		for want, kind := range []string{"", "dev.cosignproject.cosign/image"} {
			l := toolLayout{fixture.TinyImage(uint64(want)).Lay(t), t}
			l.artifact("bundle", &l.Root)
			l.list(entryOf(l.Root, kind, ""))
			for _, source := range l.sources() {
				if got := importOne(t, n, source, "quay.io/org/app:1").Images[0]; got.Error != "" || got.Signatures != want {
					t.Errorf("%s of kind %q: got %+v, want %d signatures", source, kind, got, want)
				}
			}
		}
	})
}

// oras lists the manifests of an index too. Those that name no platform must be complete.
func TestStickWithArtifactInIndex(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := toolLayout{fixture.TinyImage(1).Lay(t), t}
		app, chart := l.Root, l.artifact("chart", nil)
		app.Platform = &ocispec.Platform{OS: "linux", Architecture: "amd64"}
		index := l.put(ocispec.MediaTypeImageIndex, ocispec.Index{
			Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: []image.Descriptor{app, chart},
		})
		l.list(chart, app, entryOf(index, "", "quay.io/org/app:1"))
		n := testnet.New(t, 1).Start().Node(0)
		wantWholeStick(t, importOne(t, n, "oci:"+l.Dir, ""))

		l.remove("blobs/sha256/" + l.document(chart).Layers[0].Digest.Encoded())
		if got := importOne(t, n, "oci:"+l.Dir, "").Images[0]; got.Error == "" {
			t.Errorf("without the artifact's layer: got %+v, want a failure", got)
		}
	})
}

func TestStickSavedFromNodesRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, l := testnet.New(t, 1).Start().Node(0), toolLayout{fixture.TinyImage(1).Lay(t), t}
		for saved, want := range map[string]string{
			"localhost:5000/docker.io/library/db:16": "docker.io/library/db:16",
			"127.0.0.1:5001/quay.io/org/app:1":       "quay.io/org/app:1",
			"localhost:5000/org/app:1":               "localhost:5000/org/app:1",
			"localhost:5000/app.v2:1":                "localhost:5000/app.v2:1",
			"mirror.example/quay.io/org/app:1":       "mirror.example/quay.io/org/app:1",
		} {
			l.list(entryOf(l.Root, "", saved))
			if got := importOne(t, n, "oci:"+l.Dir, "").Images[0]; got.Error != "" || got.Ref != want {
				t.Errorf("%s: got %+v, want %s", saved, got, want)
			}
		}
	})
}

func TestPlainExportOfReleaseNeedsName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		release := n.Publish("postgres:17", testnet.Image{Layers: []int64{10}, Platforms: []string{"linux/amd64", "linux/arm64"}})
		for _, kind := range []string{"oci:", "oci-archive:", "docker-archive:"} {
			for chosen, platform := range map[string]string{"": "", ":db:1": "linux/arm64"} {
				file := kind + filepath.Join(t.TempDir(), "export")
				req := api.FetchRequest{Target: "me/postgres:17", Export: file + chosen, Platform: platform}
				if _, err := n.Primary().Fetch(t.Context(), req, nil); err != nil {
					t.Fatal(err)
				}
				if got := importOne(t, n, file, "").Images[0]; !strings.Contains(got.Error, "--with-signatures") {
					t.Errorf("%s: got %+v, want a refusal", req.Export, got)
				}
				wantWholeStick(t, importOne(t, n, file, "site.example/db:1"))
			}
		}

		// A folder that is named like the torrent has exactly its files, and so neither a name nor a mark.
		dir := filepath.Join(t.TempDir(), image.LayoutName(digest.Digest(release.Digest)))
		_, fetchErr := n.Primary().Fetch(t.Context(), api.FetchRequest{Target: "me/postgres:17", Export: "oci:" + dir}, nil)
		index, err := os.ReadFile(filepath.Join(dir, "index.json"))
		if err := errors.Join(fetchErr, err); err != nil || bytes.Contains(index, []byte("annotations")) {
			t.Errorf("the torrent's index.json is %s, %v; want no annotations", index, err)
		}
	})
}
