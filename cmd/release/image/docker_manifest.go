package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// loadedImageName is what the image is called by docker load, and in cluster.yaml. Docker asks no
// registry of others for such a name.
const loadedImageName = "localhost/dockchain:latest"

// nameAnnotation names an image of a layout to Engines that keep theirs in containerd.
const nameAnnotation = "io.containerd.image.name"

// writeDockerManifest writes the manifest.json of docker save, so that docker load takes a tar of
// the layout, too. It has one image: that for this machine, else the first.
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
