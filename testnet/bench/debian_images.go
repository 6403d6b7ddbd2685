package main

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

//go:embed images
var imageSources embed.FS

// debianImageNames are the targets of images/Dockerfile.
var debianImageNames = []string{pythonImage, "java", "compiler", "postgres", "nginx", "model"}

const (
	pythonImage = "python"
	// nextSuffix marks the release of an image that adds a layer of 5 MB.
	nextSuffix = "-next"
	// startScript is the program of every image. Its first line begins with "ready".
	startScript = "/app/start"
)

// debianImages is the directory that images/build.sh has written.
type debianImages string

// buildDebianImages builds the images for early starts with BuildKit, unless the user's cache has them.
func (r *rig) buildDebianImages(ctx context.Context) (debianImages, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	key := sha256.New()
	files, _ := fs.Glob(imageSources, "images/*") // the pattern is valid
	for _, file := range files {
		text, _ := imageSources.ReadFile(file) // it is embedded
		key.Write(text)
	}
	dir := filepath.Join(cache, "dockchain-bench", fmt.Sprintf("images-%x", key.Sum(nil)[:4]))
	return debianImages(dir), buildOnce(dir, func(partial string) error {
		r.logf("building %s, which takes some minutes", dir)
		mirror, options, err := sandbox.AptMirror(ctx)
		if err := errors.Join(err, os.CopyFS(r.dir, imageSources)); err != nil {
			return err
		}
		sources := filepath.Join(r.dir, "images")
		defer os.RemoveAll(sources)
		download := exec.CommandContext(ctx, "unshare", slices.Concat([]string{
			"--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "download.sh", mirror,
		}, options)...)
		download.Dir = sources
		if err := runQuietly("downloading packages", download); err != nil {
			return err
		}
		config := sandbox.Config{Release: sandbox.Sid, Dir: sources, Bind: []string{sources, partial}}
		build, err := config.Command(ctx, "bash", append([]string{"build.sh", partial}, debianImageNames...)...)
		if err != nil {
			return err
		}
		return runQuietly("building images", build)
	})
}

// runQuietly runs cmd. Its error includes the end of the output.
func runQuietly(doing string, cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", doing, err, out[max(0, len(out)-4000):])
	}
	return nil
}

// buildOnce creates dir unless it exists. build fills it under another name, so an interrupted build is never used.
func buildOnce(dir string, build func(partial string) error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	lock, err := os.Create(dir + ".lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("locking %s: %w", lock.Name(), err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	partial := dir + ".partial"
	if err := errors.Join(os.RemoveAll(partial), os.Mkdir(partial, 0o755)); err != nil {
		return err
	}
	if err := build(partial); err != nil {
		return err
	}
	return os.Rename(partial, dir)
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
