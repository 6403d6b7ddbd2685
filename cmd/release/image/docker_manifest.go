package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// loadedImageName is the image's name after docker load, and in cluster.yaml. The localhost prefix keeps Docker from
// pulling it from a third-party registry.
const loadedImageName = "localhost/dockchain:latest"

// nameAnnotation is the annotation from which Docker's containerd image store takes a loaded image's name.
const nameAnnotation = "io.containerd.image.name"

// writeDockerManifest adds a docker-save manifest.json, so that docker load accepts a tar of the layout. It lists one
// image: that of the host architecture, or else images[first].
func writeDockerManifest(dir string, images map[string]v1.Image, first string) error {
	img, ok := images[runtime.GOARCH]
	if !ok {
		img = images[first]
	}
	m, err := img.Manifest()
	if err != nil {
		return err
	}
	blob := func(d v1.Descriptor) string { return "blobs/" + d.Digest.Algorithm + "/" + d.Digest.Hex }
	saved := struct {
		Config   string
		RepoTags []string
		Layers   []string
	}{Config: blob(m.Config), RepoTags: []string{loadedImageName}}
	for _, l := range m.Layers {
		saved.Layers = append(saved.Layers, blob(l))
	}
	b, err := json.Marshal([]any{saved})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "manifest.json"), b, 0o644)
}
