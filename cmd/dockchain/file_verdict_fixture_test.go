package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"testing/fstest"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
)

type jsonObject = map[string]any

// testManifest is a manifest or index, with the files of its blobs.
type testManifest struct {
	ocispec.Descriptor
	files         fstest.MapFS
	config, layer ocispec.Descriptor
	unpacked      []byte // the layer without compression
}

func jsonBytes(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

func tarBytes(files fstest.MapFS) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := errors.Join(w.AddFS(files), w.Close()); err != nil {
		panic(err)
	}
	return b.Bytes()
}

func blobFile(d ocispec.Descriptor) string { return "blobs/sha256/" + d.Digest.Encoded() }

func (m testManifest) put(mediaType string, content []byte) ocispec.Descriptor {
	d := ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(content), Size: int64(len(content))}
	m.files[blobFile(d)] = &fstest.MapFile{Data: content}
	return d
}

// newTestManifest returns a manifest with one layer. doc holds its other fields.
func newTestManifest(configType string, config any, layerType string, layer []byte, doc jsonObject) testManifest {
	m := testManifest{files: fstest.MapFS{}}
	m.config, m.layer = m.put(configType, jsonBytes(config)), m.put(layerType, layer)
	doc["schemaVersion"], doc["mediaType"] = 2, ocispec.MediaTypeImageManifest
	doc["config"], doc["layers"] = m.config, []any{m.layer}
	m.Descriptor = m.put(ocispec.MediaTypeImageManifest, jsonBytes(doc))
	return m
}

func testImage(arch, content string) testManifest {
	layer := tarBytes(fstest.MapFS{arch: {Data: []byte(content)}})
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(layer) // writing to memory never fails
	_ = w.Close()
	config := ocispec.Image{
		Platform: ocispec.Platform{OS: "linux", Architecture: arch},
		RootFS:   ocispec.RootFS{Type: "layers", DiffIDs: []digest.Digest{digest.FromBytes(layer)}},
	}
	m := newTestManifest(ocispec.MediaTypeImageConfig, config, ocispec.MediaTypeImageLayerGzip, packed.Bytes(), jsonObject{})
	m.Platform, m.unpacked = &config.Platform, layer
	return m
}

// testArtifact returns a file as oras pushes it. All such artifacts have the same config.
func testArtifact(content string) testManifest {
	return newTestManifest(ocispec.MediaTypeEmptyJSON, jsonObject{}, ocispec.MediaTypeImageLayer, []byte(content),
		jsonObject{"artifactType": "application/example"})
}

func testIndex(children ...testManifest) testManifest {
	m := testManifest{files: fstest.MapFS{}}
	for _, c := range children {
		maps.Copy(m.files, c.files)
	}
	doc := jsonObject{"schemaVersion": 2, "mediaType": ocispec.MediaTypeImageIndex, "manifests": children}
	m.Descriptor = m.put(ocispec.MediaTypeImageIndex, jsonBytes(doc))
	return m
}

func (m testManifest) as(name string) testManifest {
	m.Annotations = map[string]string{"io.containerd.image.name": name}
	return m
}

func (m testManifest) withRefName(name string) testManifest {
	m.Annotations = maps.Clone(m.Annotations)
	m.Annotations[ocispec.AnnotationRefName] = name
	return m
}

func (m testManifest) attached() testManifest {
	m.ArtifactType = api.ProofType
	return m
}

func (m testManifest) withLayerOf(other testManifest) testManifest {
	m.unpacked = other.unpacked
	return m
}

// testArchive describes a tar with an OCI layout, Docker's manifest.json, or both.
type testArchive struct {
	entries []testManifest     // of index.json
	missing ocispec.Descriptor // a blob that is left out
	item    testManifest       // of manifest.json
	tags    []string
}

func ociArchive(entries ...testManifest) testArchive { return testArchive{entries: entries} }

func (a testArchive) without(blob ocispec.Descriptor) testArchive {
	a.missing = blob
	return a
}

func (a testArchive) listing(item testManifest, tags ...string) testArchive {
	a.item, a.tags = item, tags
	return a
}

// withProof attaches a proof to subject, if the archive has a layout.
func (a testArchive) withProof(subject testManifest, proof string) testArchive {
	if len(a.entries) > 0 {
		referrer := newTestManifest(ocispec.MediaTypeEmptyJSON, jsonObject{}, api.ProofType, []byte(proof),
			jsonObject{"artifactType": api.ProofType, "subject": subject})
		a.entries = append(slices.Clip(a.entries), referrer.attached())
	}
	return a
}

func (a testArchive) write(path string) error {
	files := fstest.MapFS{}
	if len(a.entries) > 0 {
		index := testIndex(a.entries...)
		files = index.files
		files["index.json"] = files[blobFile(index.Descriptor)]
		files["oci-layout"] = &fstest.MapFile{Data: []byte(`{"imageLayoutVersion":"1.0.0"}`)}
	}
	if a.missing.Digest != "" {
		delete(files, blobFile(a.missing))
	}
	if len(a.tags) > 0 {
		config := blobFile(a.item.config)
		items := []jsonObject{{"Config": config, "RepoTags": a.tags, "Layers": []string{"layer.tar"}}}
		files[config], files["layer.tar"] = a.item.files[config], &fstest.MapFile{Data: a.item.unpacked}
		files["manifest.json"] = &fstest.MapFile{Data: jsonBytes(items)}
	}
	return os.WriteFile(path, tarBytes(files), 0o600)
}
