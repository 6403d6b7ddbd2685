package snapshotter

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/containerd/containerd/v2/core/snapshots"
	"github.com/containerd/containerd/v2/core/snapshots/storage"
	"github.com/containerd/containerd/v2/pkg/archive"
	"github.com/containerd/continuity/fs"
	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/durable"
)

// usageLabel holds the bytes and inodes of a snapshot that was unpacked after it was committed.
const usageLabel = "dockchain/usage"

var (
	// ErrWrongDiffID means that a layer's tar does not have the digest that its image states.
	ErrWrongDiffID = errors.New("the layer does not match its diff ID")
	// ErrLowerPending means that a layer must wait for those below it, from which it inherits directories.
	ErrLowerPending = errors.New("a layer below it is not complete yet")
)

// Linked returns the keys of the snapshots that link to mounts, by the mount's directory.
func (s *Snapshotter) Linked(ctx context.Context) (map[string][]string, error) {
	linked := map[string][]string{}
	err := s.meta.WithTransaction(ctx, false, func(ctx context.Context) error {
		keys, err := storage.IDMap(ctx)
		for id, key := range keys {
			if target := linkTarget(s.dirOf(id)); target != "" {
				linked[target] = append(linked[target], key)
			}
		}
		return err
	})
	if errdefs.IsNotFound(err) { // there has never been a snapshot
		err = nil
	}
	return linked, err
}

// Unpack extracts a layer's tar as containerd would, and atomically replaces the link of snapshot key with the result.
// Running containers keep reading the mount.
func (s *Snapshotter) Unpack(ctx context.Context, key string, tar io.Reader, diffID digest.Digest) error {
	id, info, err := s.find(ctx, key)
	if err != nil {
		return err
	}
	lowers, err := s.finalLowers(ctx, info)
	if err != nil {
		return err
	}
	dir := s.dirOf(id)
	staging := dir + ".unpacking"
	defer os.RemoveAll(staging) // in the end, the link
	if err := extract(ctx, staging, tar, diffID, lowers); err != nil {
		return err
	}
	if err := s.saveUsage(ctx, key, staging); err != nil {
		return err
	}
	if err := unix.Renameat2(unix.AT_FDCWD, staging, unix.AT_FDCWD, dir, unix.RENAME_EXCHANGE); err != nil {
		return fmt.Errorf("replacing the link %s: %w", dir, err)
	}
	return durable.SyncDir(filepath.Dir(dir))
}

// extract durably writes the files of a layer to a new directory.
func extract(ctx context.Context, dir string, tar io.Reader, diffID digest.Digest, lowers []string) error {
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	verifier := diffID.Verifier()
	r := bufio.NewReaderSize(io.TeeReader(tar, verifier), 256<<10)
	var opts []archive.ApplyOpt
	if len(lowers) > 0 { // a first layer keeps no whiteouts
		opts = append(opts, archive.WithConvertWhiteout(archive.OverlayConvertWhiteout), archive.WithParents(lowers))
	}
	if _, err := archive.Apply(ctx, dir, r, opts...); err != nil {
		return fmt.Errorf("unpacking: %w", err)
	}
	if _, err := io.Copy(io.Discard, r); err != nil {
		return err
	}
	if !verifier.Verified() {
		return ErrWrongDiffID
	}
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.Syncfs(int(f.Fd()))
}

func (s *Snapshotter) saveUsage(ctx context.Context, key, dir string) error {
	usage, err := fs.DiskUsage(ctx, dir)
	if err != nil {
		return err
	}
	labels := map[string]string{usageLabel: fmt.Sprint(usage.Size, usage.Inodes)}
	_, err = s.Update(ctx, snapshots.Info{Name: key, Labels: labels}, "labels."+usageLabel)
	return err
}

// Usage returns the disk usage of a snapshot.
func (s *Snapshotter) Usage(ctx context.Context, key string) (usage snapshots.Usage, err error) {
	id, info, err := s.find(ctx, key)
	if err != nil {
		return usage, err
	}
	if _, err := fmt.Sscan(info.Labels[usageLabel], &usage.Size, &usage.Inodes); err == nil {
		return usage, nil
	}
	if tar, err := os.Stat(tarOf(s.dirOf(id))); err == nil {
		return snapshots.Usage{Size: tar.Size(), Inodes: 1}, nil
	}
	return s.Snapshotter.Usage(ctx, key)
}
