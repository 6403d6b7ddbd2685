// Package debianimages builds six real images from Debian's packages, for the tests and benchmarks of early starts.
package debianimages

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
	"syscall"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

//go:embed images
var sources embed.FS

// Names returns the targets of images/Dockerfile.
func Names() []string { return []string{"python", "java", "compiler", "postgres", "nginx", "model"} }

// Build builds the images with BuildKit, unless the user's cache has them. It returns the directory that images/build.sh
// has written. temp is a directory for the downloads.
func Build(ctx context.Context, temp string, logf func(string, ...any)) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	key := sha256.New()
	files, _ := fs.Glob(sources, "images/*") // the pattern is valid
	for _, file := range files {
		text, _ := sources.ReadFile(file) // it is embedded
		key.Write(text)
	}
	dir := filepath.Join(cache, "dockchain-bench", fmt.Sprintf("images-%x", key.Sum(nil)[:4]))
	return dir, BuildOnce(dir, func(partial string) error {
		logf("building %s, which takes some minutes", dir)
		return build(ctx, temp, partial)
	})
}

func build(ctx context.Context, temp, out string) error {
	mirror, options, err := sandbox.AptMirror(ctx)
	if err := errors.Join(err, os.CopyFS(temp, sources)); err != nil {
		return err
	}
	dir := filepath.Join(temp, "images")
	defer os.RemoveAll(dir)
	download := exec.CommandContext(ctx, "unshare", slices.Concat([]string{
		"--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "download.sh", mirror,
	}, options)...)
	download.Dir = dir
	config := sandbox.Config{Release: sandbox.Sid, Dir: dir, Bind: []string{dir, out}}
	buildKit, err := config.Command(ctx, "bash", append([]string{"build.sh", out}, Names()...)...)
	if err != nil {
		return err
	}
	for _, cmd := range []*exec.Cmd{download, buildKit} {
		if log, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("building images: %w\n%s", err, log[max(0, len(log)-4000):])
		}
	}
	return nil
}

// BuildOnce creates dir unless it exists. build fills it under another name, so an interrupted build is never used.
func BuildOnce(dir string, build func(partial string) error) error {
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
