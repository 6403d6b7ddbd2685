package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"

	"github.com/dockchains/dockchain/testnet/internal/debianimages"
)

var debianImageNames = debianimages.Names()

const (
	pythonImage = "python"
	// nextSuffix marks the release of an image that adds a layer of 5 MB.
	nextSuffix = "-next"
	// startScript is the program of every image. Its first line begins with "ready".
	startScript = "/app/start"
)

// debianImages is the directory that [debianimages.Build] returns.
type debianImages string

func (r *rig) buildDebianImages(ctx context.Context) (debianImages, error) {
	dir, err := debianimages.Build(ctx, r.dir, r.logf)
	return debianImages(dir), err
}

// runQuietly runs cmd. Its error includes the end of the output.
func runQuietly(doing string, cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", doing, err, out[max(0, len(out)-4000):])
	}
	return nil
}

// open returns the layout of an image, and the digest of its manifest.
func (d debianImages) open(name string) (dir imageDir, digest v1.Hash, err error) {
	dir.path = filepath.Join(string(d), name)
	index, err := layout.ImageIndexFromPath(dir.path)
	if err != nil {
		return dir, digest, err
	}
	list, err := index.IndexManifest()
	if err != nil {
		return dir, digest, err
	}
	digest = list.Manifests[0].Digest
	img, err := index.Image(digest)
	if err != nil {
		return dir, digest, err
	}
	manifest, err := img.Manifest()
	if err != nil {
		return dir, digest, err
	}
	for _, layer := range manifest.Layers {
		dir.layers, dir.size = append(dir.layers, layer.Digest.Hex), dir.size+layer.Size
	}
	return dir, digest, nil
}

// megabytesRead returns the compressed size of the files that an image reads at its start. Each file counts whole.
func (d debianImages) megabytesRead(name string) (float64, error) {
	text, err := os.ReadFile(filepath.Join(string(d), name+".read"))
	if err != nil {
		return 0, err
	}
	size, err := strconv.ParseFloat(strings.TrimSpace(string(text)), 64)
	return size / oneMB, err
}
