package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/debianimages"
)

const (
	stargz = "stargz"
	// stargzSuffix marks an image that is converted to eStargz, without a prefetch list.
	stargzSuffix = "-stargz"
)

// buildStargz writes the program in testnet/bench/stargz to a file.
func buildStargz(ctx context.Context, program string) error {
	// Unlike go build, go run caches the linked program.
	build := exec.CommandContext(ctx, "go", "run", "-trimpath", "-exec", "cp", ".", program)
	build.Dir = testenv.ModulePath("testnet/bench/stargz")
	build.Env = append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
	return runQuietly("building stargz", build)
}

// convertToStargz adds the converted form of an image, unless d has it.
func (d debianImages) convertToStargz(ctx context.Context, program, name string) error {
	from, _, err := d.open(name)
	if err != nil {
		return err
	}
	return debianimages.BuildOnce(from.path+stargzSuffix, func(partial string) error {
		to := imageDir{path: partial}
		if err := os.MkdirAll(to.blobs(), 0o755); err != nil {
			return err
		}
		var diffIDs []string
		var layers []any
		for _, hex := range from.layers {
			diffID, layer, err := d.convertLayer(ctx, program, filepath.Join(from.blobs(), hex), to)
			if err != nil {
				return err
			}
			diffIDs, layers = append(diffIDs, diffID), append(layers, layer)
		}
		return to.describe(diffIDs, layers)
	})
}

// convertLayer adds the converted form of a layer to a layout, and returns its diff ID and descriptor. A layer that
// images share is converted once.
func (d debianImages) convertLayer(ctx context.Context, program, file string, to imageDir) (string, any, error) {
	dir := filepath.Join(string(d), "converted", filepath.Base(file))
	err := debianimages.BuildOnce(dir, func(partial string) error {
		out, err := exec.CommandContext(ctx, program, "convert", file, partial+"/layer").CombinedOutput()
		if err != nil {
			return fmt.Errorf("converting a layer: %w: %s", err, out)
		}
		return os.WriteFile(partial+"/digests", out, 0o644)
	})
	if err != nil {
		return "", nil, err
	}
	blob, blobErr := os.ReadFile(dir + "/layer")
	digests, err := os.ReadFile(dir + "/digests")
	if err := errors.Join(blobErr, err); err != nil {
		return "", nil, err
	}
	hex := fmt.Sprintf("%x", sha256.Sum256(blob))
	diffID, toc, _ := strings.Cut(strings.TrimSpace(string(digests)), " ")
	layer := descriptor("application/vnd.oci.image.layer.v1.tar+gzip", hex, int64(len(blob)))
	layer["annotations"] = map[string]string{"containerd.io/snapshot/stargz/toc.digest": toc}
	return diffID, layer, os.Link(dir+"/layer", filepath.Join(to.blobs(), hex))
}
