package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/match"
	"github.com/google/go-containerregistry/pkg/v1/partial"

	"github.com/dockchains/dockchain/internal/testenv"
)

const stargz = "stargz"

// convertToStargz builds the program in testnet/bench/stargz, and has it convert the image in the layout from.
func (l *snapshotterLab) convertToStargz(ctx context.Context, from, to imageDir) error {
	program, scratch := filepath.Join(l.programs, stargz), filepath.Join(l.r.dir, "layer.stargz")
	defer os.Remove(scratch)
	build := exec.CommandContext(ctx, "go", "build", "-o", program, ".")
	build.Dir, build.Env = testenv.ModulePath("testnet/bench/stargz"), append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building stargz: %w: %s", err, out)
	}
	files, err := layerFiles(from)
	if err := errors.Join(err, os.MkdirAll(to.blobs(), 0o755)); err != nil {
		return err
	}
	var diffIDs []string
	var layers []any
	for _, file := range files {
		out, err := exec.CommandContext(ctx, program, "convert", file, scratch).CombinedOutput()
		if err != nil {
			return fmt.Errorf("converting a layer: %w: %s", err, out)
		}
		var size int64
		name, err := to.addLayer(func(w io.Writer) error {
			f, err := os.Open(scratch)
			if err != nil {
				return err
			}
			defer f.Close()
			size, err = io.Copy(w, f)
			return err
		})
		if err != nil {
			return err
		}
		diffID, toc, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
		layer := descriptor("application/vnd.oci.image.layer.v1.tar+gzip", name, size)
		layer["annotations"] = map[string]string{"containerd.io/snapshot/stargz/toc.digest": toc}
		diffIDs, layers = append(diffIDs, diffID), append(layers, layer)
	}
	return to.describe(diffIDs, layers)
}

// layerFiles returns the paths of the layers of the only image in a layout.
func layerFiles(dir imageDir) (files []string, err error) {
	index, err := layout.ImageIndexFromPath(dir.path)
	if err != nil {
		return nil, err
	}
	images, err := partial.FindImages(index, match.MediaTypes("application/vnd.oci.image.manifest.v1+json"))
	if err != nil {
		return nil, err
	}
	manifest, err := images[0].Manifest()
	if err != nil {
		return nil, err
	}
	for _, layer := range manifest.Layers {
		files = append(files, filepath.Join(dir.blobs(), layer.Digest.Hex))
	}
	return files, nil
}
