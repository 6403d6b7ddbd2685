package mounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"syscall"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/early/snapshotter"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// tarPath returns where the service keeps its own tar of a layer that started early. If the file exists, it is durable
// and has the layer's diff ID.
func tarPath(dir, id string) string { return filepath.Join(dir, "layers", id+".tar") }

// partialSuffix ends the name of a file while it is written.
const partialSuffix = ".partial"

func (l *layer) blob() ocispec.Descriptor {
	return ocispec.Descriptor{Digest: digest.Digest(cmp.Or(l.Packed, l.Digest)), Size: cmp.Or(l.PackedSize, l.Size)}
}

// writeTar durably writes the tar of l to path, if it has at most limit bytes and matches l's diff ID.
func writeTar(ctx context.Context, path string, blob io.Reader, l *layer, limit int64) (t layerindex.Tar, _ error) {
	f, err := os.OpenFile(path+partialSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return t, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	t, err = layerindex.Inflate(ctx, f, blob, l.blob().Digest, limit)
	if errors.Is(err, layerindex.ErrBadLayer) || (err == nil && t.DiffID.String() != l.Digest) {
		return t, errors.Join(snapshotter.ErrWrongDiffID, err)
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	return t, errors.Join(err, durable.SyncDir(filepath.Dir(path)))
}

// indexTar describes the file at path, which is the verified tar of l.
func (l *layer) indexTar(ctx context.Context, path string) (snapshotter.Tar, error) {
	t := snapshotter.Tar{Path: path, Blob: l.blob(), Namespace: l.Namespaces[0], IsSynced: !l.Unsynced}
	f, err := os.Open(path)
	if err != nil {
		return t, err
	}
	defer f.Close()
	t.DiffID = digest.Digest(l.Digest)
	t.Size, err = f.Seek(0, io.SeekEnd)
	t.Index, t.IndexErr = layerindex.Build(ctx, f, t.Size)
	return t, cmp.Or(err, ctx.Err())
}

// ownTar returns the service's tar of l, which it first makes from the node's blob if necessary.
func (s *service) ownTar(ctx context.Context, l *layer) (snapshotter.Tar, error) {
	t, err := l.indexTar(ctx, tarPath(s.Dir, l.ID))
	if !errors.Is(err, os.ErrNotExist) {
		return t, err
	}
	blob, err := l.open(l.Blob)
	if err != nil {
		return t, err
	}
	defer blob.Close()
	t.Tar, err = writeTar(ctx, t.Path, blob, l, math.MaxInt64) // a false claim may have a false size
	return t, err
}

// ensureTar makes the service's tar of the downloaded layer l, unless the service or the node has one to mount.
func (s *service) ensureTar(ctx context.Context, l *layer) error {
	path := tarPath(s.Dir, l.ID)
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	src, err := s.source(ctx, l)
	if err != nil {
		return err
	}
	if _, err := os.Stat(src.File); err == nil {
		return nil
	}
	socket, err := os.Stat(s.Socket)
	if err != nil {
		return err
	}
	l.Owner = ownerOf(socket)
	blob, err := l.open(src.Blob)
	if err != nil {
		return err
	}
	defer blob.Close()
	_, err = writeTar(ctx, path, blob, l, l.Size)
	return err
}

// judge compares the downloaded blob of l with what was signed about it. It returns the difference, or "".
func (s *service) judge(ctx context.Context, l *layer) (verdict string, _ error) {
	t, err := s.ownTar(ctx, l)
	switch {
	case errors.Is(err, snapshotter.ErrWrongDiffID), err == nil && t.Size != l.Size:
		return "it unpacks to other bytes", nil
	case err != nil:
		return "", err
	case digest.FromBytes(t.Index).String() != l.Index:
		return "it has other files than its index", nil
	}
	pieces, err := s.openPieces(l)
	if err != nil {
		return "", err
	}
	f, err := os.Open(t.Path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	err = metainfo.VerifyPieces(ctx, pieces.layout, f)
	if errors.Is(err, metainfo.ErrWrongPiece) {
		return "it has other bytes than its piece hashes", nil
	}
	return "", err
}

// unpackIfRefused unpacks t into the snapshot key if mountErr, the result of mounting it there, is final.
func unpackIfRefused(
	ctx context.Context, snapshots *snapshotter.Snapshotter, key string, t snapshotter.Tar, mountErr error, log *slog.Logger,
) error {
	if mountErr == nil || errors.Is(mountErr, snapshotter.ErrLowerPending) {
		return mountErr
	}
	// The layer is usable meanwhile, so an attempt must not fill the disk of running containers.
	if space, err := filesys.SpaceOf(t.Path); err == nil && int64(space.Free) < t.Size+t.Size/4 {
		return fmt.Errorf("unpacking: %w", syscall.ENOSPC)
	}
	err := unpackTar(ctx, snapshots, key, t.Path, t.DiffID)
	if err == nil {
		log.Info("unpacked a layer", "digest", t.DiffID, "reason", mountErr)
	}
	return err
}

func unpackTar(ctx context.Context, snapshots *snapshotter.Snapshotter, key, path string, diffID digest.Digest) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return snapshots.Unpack(ctx, key, f, diffID)
}
