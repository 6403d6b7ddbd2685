package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

const (
	yearsRepos        = 10
	releasesPerCommit = 4 // the image's own tag, two moving tags, and a signature
)

// gzipWriters saves the allocation of a writer, which costs more than a commit.
var gzipWriters = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.NoCompression) // the level is valid
	return w
}}

// A commit is what one job publishes: a tiny image, and a signature in the shape of cosign's.
type commit struct {
	repo             string
	image, signature artifact
}

// An artifact is a manifest with its tags and blobs.
type artifact struct {
	tags  []string
	root  image.Descriptor
	blobs map[digest.Digest][]byte
}

// newCommit returns commit number n. The repositories take turns.
func newCommit(n int) commit {
	id := digest.FromString(fmt.Sprint("commit ", n)).Encoded()
	c := commit{repo: fmt.Sprint("app", n%yearsRepos)}

	var files, layer bytes.Buffer // writing to them cannot fail
	archive := tar.NewWriter(&files)
	_, _ = archive.WriteHeader(&tar.Header{Name: id, Mode: 0o644}), archive.Close()
	zip := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(zip)
	zip.Reset(&layer)
	_, _ = zip.Write(files.Bytes())
	_ = zip.Close()
	linux := ocispec.Platform{OS: "linux", Architecture: "amd64"}
	c.image = newArtifact(linux, ocispec.MediaTypeImageLayerGzip, layer.Bytes(), files.Bytes())
	c.image.tags = []string{"sha-" + id[:12], "main", "latest"}

	payload := fmt.Appendf(nil, `{"critical":{"image":{"docker-manifest-digest":%q}}}`, c.image.root.Digest)
	c.signature = newArtifact(ocispec.Platform{}, "application/vnd.dev.cosign.simplesigning.v1+json", payload, payload)
	c.signature.tags = []string{image.ReferrersTag(c.image.root.Digest) + ".sig"}
	return c
}

func (c commit) artifacts() []artifact { return []artifact{c.image, c.signature} }

func newArtifact(platform ocispec.Platform, layerType string, layer, uncompressed []byte) artifact {
	a := artifact{blobs: map[digest.Digest][]byte{}}
	config, _ := json.Marshal(ocispec.Image{ // cannot fail
		Platform: platform,
		RootFS:   ocispec.RootFS{Type: "layers", DiffIDs: []digest.Digest{digest.FromBytes(uncompressed)}},
	})
	manifest, _ := json.Marshal(ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2},
		MediaType: ocispec.MediaTypeImageManifest,
		Config:    a.add(ocispec.MediaTypeImageConfig, config),
		Layers:    []image.Descriptor{a.add(layerType, layer)},
	})
	a.root = a.add(ocispec.MediaTypeImageManifest, manifest)
	return a
}

func (a artifact) add(mediaType string, blob []byte) image.Descriptor {
	d := digest.FromBytes(blob)
	a.blobs[d] = blob
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(blob))}
}

// writeLayout writes an OCI layout, in which each artifact is named after its first tag.
func (c commit) writeLayout(dir string) (err error) {
	files := map[string][]byte{ocispec.ImageLayoutFile: []byte(image.LayoutJSON)}
	index := ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}}
	for _, a := range c.artifacts() {
		a.root.Annotations = map[string]string{ocispec.AnnotationRefName: a.tags[0]}
		index.Manifests = append(index.Manifests, a.root)
		for d, blob := range a.blobs {
			files[filepath.Join(image.BlobPath(d)...)] = blob
		}
	}
	files[ocispec.ImageIndexFile], err = json.Marshal(index)
	return errors.Join(err, writeTree(dir, files))
}

// writeToRegistry writes the files that a push of c leaves in the root directory of docker-registry.
func (c commit) writeToRegistry(dir string) error {
	files := map[string][]byte{}
	link := func(d digest.Digest, path string) { files["repositories/"+c.repo+"/"+path+"/link"] = []byte(d) }
	for _, a := range c.artifacts() {
		root := a.root.Digest
		for d, blob := range a.blobs {
			files["blobs/sha256/"+d.Encoded()[:2]+"/"+d.Encoded()+"/data"] = blob
			if d != root {
				link(d, "_layers/sha256/"+d.Encoded())
			}
		}
		link(root, "_manifests/revisions/sha256/"+root.Encoded())
		for _, tag := range a.tags {
			link(root, "_manifests/tags/"+tag+"/current")
			link(root, "_manifests/tags/"+tag+"/index/sha256/"+root.Encoded())
		}
	}
	return writeTree(filepath.Join(dir, "docker", "registry", "v2"), files)
}

func writeTree(dir string, files map[string][]byte) error {
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			return err
		}
	}
	return nil
}
