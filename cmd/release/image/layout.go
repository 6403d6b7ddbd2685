package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// nobodyUID is the uid of the Linux user nobody, who owns /data and runs the binary.
const nobodyUID = 65534

// release holds the inputs for building the image.
type release struct {
	version  string // the release version; if empty, it is read from the first binary
	created  time.Time
	programs []program
}

type program struct {
	platform v1.Platform
	file     string
	sidecar  string // the program of the pod's second container
	licenses []entry
}

// write writes an OCI layout with one multi-platform index to dir, and returns the index's digest.
func (r release) write(dir string) (digest v1.Hash, err error) {
	if r.version == "" {
		if info, err := buildinfo.ReadFile(r.programs[0].file); err == nil && info.Main.Version != "(devel)" {
			r.version = info.Main.Version
		}
	}
	base, err := baseLayer()
	if err != nil {
		return digest, err
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	images := map[string]v1.Image{}
	for _, p := range r.programs {
		image, err := r.image(base, p)
		if err != nil {
			return digest, fmt.Errorf("%s: %w", platformName(p.platform), err)
		}
		images[p.platform.Architecture] = image
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &p.platform}})
	}
	index = mutate.Annotations(index, r.labels()).(v1.ImageIndex)
	if err := clearLayout(dir); err != nil {
		return digest, err
	}
	path, err := layout.Write(dir, mutate.IndexMediaType(empty.Index, types.OCIImageIndex))
	if err != nil {
		return digest, err
	}
	names := map[string]string{nameAnnotation: loadedImageName}
	if r.version != "" {
		names[ocispec.AnnotationRefName] = r.version
	}
	if err := path.AppendIndex(index, layout.WithAnnotations(names)); err != nil {
		return digest, err
	}
	if err := writeDockerManifest(dir, images, r.programs[0].platform.Architecture); err != nil {
		return digest, err
	}
	if err := makeReadable(dir); err != nil {
		return digest, err
	}
	return index.Digest()
}

// makeReadable lets everybody read the layout: a node may run as another user.
func makeReadable(dir string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() {
			return os.Chmod(path, 0o755)
		}
		return os.Chmod(path, 0o644)
	})
}

// clearLayout removes the blobs and index of an existing OCI layout. It fails if dir is neither empty nor a layout.
func clearLayout(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(entries) == 0) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, ocispec.ImageLayoutFile)); err != nil {
		return errors.New("it has other files; choose another directory")
	}
	return errors.Join(os.RemoveAll(filepath.Join(dir, ocispec.ImageBlobsDir)), os.Remove(filepath.Join(dir, ocispec.ImageIndexFile)))
}

func (r release) labels() map[string]string {
	labels := map[string]string{
		ocispec.AnnotationTitle:       "dockchain",
		ocispec.AnnotationDescription: "A peer-to-peer cache and registry for container images, in one program",
		ocispec.AnnotationSource:      "https://github.com/dockchains/dockchain",
		ocispec.AnnotationLicenses:    "Apache-2.0",
	}
	if r.version != "" {
		labels[ocispec.AnnotationVersion] = r.version
	}
	return labels
}

func (r release) image(base v1.Layer, p program) (v1.Image, error) {
	content, err := os.ReadFile(p.file)
	if err != nil {
		return nil, err
	}
	sidecar, err := os.ReadFile(p.sidecar)
	if err != nil {
		return nil, err
	}
	layer, err := buildLayer(append([]entry{
		{name: "dockchain", mode: 0o755, content: content},
		{name: "dockchain-sidecar", mode: 0o755, content: sidecar},
	}, p.licenses...)...)
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.ConfigFile(image, &v1.ConfigFile{
		OS: p.platform.OS, Architecture: p.platform.Architecture, Variant: p.platform.Variant,
		Created: v1.Time{Time: r.created}, RootFS: v1.RootFS{Type: "layers"}, Config: r.config(),
	})
	if err != nil {
		return nil, err
	}
	made := func(what string) v1.History {
		return v1.History{Created: v1.Time{Time: r.created}, CreatedBy: "cmd/release/image", Comment: what}
	}
	return mutate.Append(image,
		mutate.Addendum{Layer: base, History: made("certificates of public authorities, /data")},
		mutate.Addendum{Layer: layer, History: made("the program")})
}

func (r release) config() v1.Config {
	return v1.Config{
		User:       fmt.Sprintf("%d:%d", nobodyUID, nobodyUID),
		Entrypoint: []string{"/dockchain"},
		Cmd:        []string{"run"},
		// Let docker exec find the binary, the data directory, and the registry credentials in /data/.docker.
		Env:        []string{"PATH=/", "HOME=/data", "DOCKCHAIN_HOME=/data"},
		WorkingDir: "/data",
		Volumes:    map[string]struct{}{"/data": {}},
		// Expose only the peer port, because docker run -P publishes exposed ports on all interfaces.
		ExposedPorts: map[string]struct{}{"4747/tcp": {}, "4747/udp": {}},
		Labels:       r.labels(),
		// Healthcheck is a Docker extension to the OCI config; other runtimes ignore it.
		Healthcheck: &v1.HealthConfig{
			Test: []string{"CMD", "/dockchain", "peers", "-o", "name"}, Interval: 30 * time.Second, Timeout: 10 * time.Second, Retries: 3,
		},
	}
}

// baseLayer returns the layer with the CA certificates, /data and /tmp. It is version-independent, so that an update
// only downloads the binary.
func baseLayer() (v1.Layer, error) {
	roots, err := certificates()
	if err != nil {
		return nil, err
	}
	return buildLayer(
		entry{name: "data/", mode: 0o700, owner: nobodyUID}, // new volumes inherit this mode and owner
		entry{name: "etc/", mode: 0o755},
		entry{name: "etc/ssl/", mode: 0o755},
		entry{name: "etc/ssl/certs/", mode: 0o755},
		entry{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, content: roots},
		entry{name: "tmp/", mode: 0o1777},
	)
}

// entry is a file, or a folder if its name ends in a slash.
type entry struct {
	name    string
	mode    int64
	owner   int
	content []byte
}

// buildLayer returns a layer containing entries, all dated at the Unix epoch for reproducibility.
func buildLayer(entries ...entry) (v1.Layer, error) {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for _, e := range entries {
		h := &tar.Header{
			Name: e.name, Mode: e.mode, Uid: e.owner, Gid: e.owner, Size: int64(len(e.content)),
			Typeflag: tar.TypeReg, ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR,
		}
		if e.name[len(e.name)-1] == '/' {
			h.Typeflag = tar.TypeDir
		}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.content); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed.Bytes())), nil },
		tarball.WithMediaType(types.OCILayer), tarball.WithCompressionLevel(gzip.BestCompression), tarball.WithCompressedCaching)
}
