// Package contentstore lets the node use the layers in containerd's content store instead of its own copies.
//
// It needs neither containerd's socket nor write access, only the files:
//
//	DIR/blobs/sha256/<hex>   verified by containerd, and deleted by it at any time
//	DIR/ingest/<id>/ref      the name of a download, such as k8s.io/7/layer-sha256:<hex>
//	DIR/ingest/<id>/data     its unverified bytes so far
//
// These files may belong to anybody's private images. So a file is part of the node's cache only if it is linked: the
// node had the same blob, or a registry has shown that it has it. Links are stored in the bucket store.Storage:
//
//	containerd/sha256:…   the blob's size in bytes, in decimal; or "own" for no link, because the own copy must stay
//
// A link whose file is missing, unreadable or damaged counts as a missing blob.
//
// Only the pull-through cache, the scrubber and backups read through an [Overlay]. Pushes, releases, the swarm and
// guests use [blobs.Store], so they never depend on containerd's files, and cannot reach them.
package contentstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// MinSize is the size, in bytes, of the smallest layer that is worth taking from containerd's store.
const MinSize = 128 << 10

// An Overlay reads the node's own blobs, and the linked ones in containerd's store. It is safe for concurrent use.
type Overlay struct {
	Forecast *Forecast

	dir     string
	own     *blobs.Store
	records kv.Bucket
	log     *slog.Logger
	damaged *lru.LRU[digest.Digest, time.Time] // modification times of containerd's damaged files
	damages memo.Counter

	saving sync.Mutex // held while links change, and taken before mu

	mu    sync.Mutex
	links map[digest.Digest]int64 // sizes, or ownCopy
}

// NewOverlay returns an Overlay of own and containerd's store in dir, which need not exist yet. If dir is "", it has
// only the blobs of own.
func NewOverlay(dir string, own *blobs.Store, records kv.Bucket, log *slog.Logger) *Overlay {
	o := &Overlay{
		dir:     dir,
		own:     own,
		records: records,
		log:     log,
		damaged: lru.New[digest.Digest, time.Time](maxDamaged),
		links:   map[digest.Digest]int64{},
	}
	o.Forecast = newForecast(o)
	if err := o.loadLinks(); err != nil {
		log.Warn("cannot read which cached layers containerd has; they will be downloaded again", "err", err)
	}
	return o
}

// IsEnabled reports whether containerd's store is configured.
func (o *Overlay) IsEnabled() bool { return o.dir != "" }

// Version changes when a blob is added, removed or found damaged, in the node's store or in containerd's. Links are
// records, so the database's version covers them.
func (o *Overlay) Version() memo.Version {
	v := memo.Join(o.own.Version(), o.damages.Version())
	if o.IsEnabled() {
		for _, alg := range []digest.Algorithm{digest.SHA256, digest.SHA512} {
			v = memo.Join(v, memo.OfDir(filepath.Join(o.dir, "blobs", alg.String())))
		}
	}
	return v
}

// Stat returns the size of an own or linked blob, or [api.ErrNoBlob].
func (o *Overlay) Stat(d digest.Digest) (int64, error) { return o.size(d, o.own.Stat) }

// Use is like Stat, but also marks an own blob as used, as [blobs.Store.Use] does.
func (o *Overlay) Use(d digest.Digest) (int64, error) { return o.size(d, o.own.Use) }

func (o *Overlay) size(d digest.Digest, ownSize func(digest.Digest) (int64, error)) (int64, error) {
	size, err := ownSize(d)
	if !errors.Is(err, api.ErrNoBlob) {
		return size, err
	}
	f, size, err := o.openLinked(d)
	if err != nil {
		return 0, err
	}
	return size, f.Close()
}

// Open opens an own or linked blob, or returns [api.ErrNoBlob]. The file stays readable if the blob is deleted.
func (o *Overlay) Open(d digest.Digest) (*os.File, error) {
	f, err := o.own.Open(d)
	if errors.Is(err, api.ErrNoBlob) {
		f, _, err = o.openLinked(d)
	}
	return f, err
}

// OpenUnknown opens a layer that containerd has, but the node's cache does not, and returns its size. The layer may be
// private: the caller must have proof that the reader can get it from a registry.
func (o *Overlay) OpenUnknown(d digest.Digest) (f *os.File, size int64, ok bool) {
	f, info, err := o.open(d)
	if err != nil {
		return nil, 0, false
	}
	if _, err := o.Stat(d); err == nil || info.Size() < MinSize {
		_ = f.Close() // read-only
		return nil, 0, false
	}
	return f, info.Size(), true
}

// Walk calls fn for each own and linked blob in digest order, and stops at fn's first error.
func (o *Overlay) Walk(fn func(d digest.Digest, size int64) error) error {
	all := map[digest.Digest]int64{}
	err := o.own.Walk(func(d digest.Digest, size int64) error {
		all[d] = size
		return nil
	})
	if err != nil {
		return err
	}
	maps.Copy(all, o.Linked())
	for _, d := range slices.Sorted(maps.Keys(all)) {
		if err := fn(d, all[d]); err != nil {
			return err
		}
	}
	return nil
}

// Committed returns when containerd stored blob d. ok is false if it has no usable file.
func (o *Overlay) Committed(d digest.Digest) (at time.Time, ok bool) {
	f, info, err := o.open(d)
	if err != nil {
		return time.Time{}, false
	}
	_ = f.Close() // read-only
	return info.ModTime(), true
}

// Restore gives the node its own copy of a linked blob, and marks it as used. A missing blob is not an error.
func (o *Overlay) Restore(ctx context.Context, d digest.Digest) error {
	if _, err := o.own.Use(d); !errors.Is(err, api.ErrNoBlob) {
		return err
	}
	f, size, err := o.openLinked(d)
	if err != nil {
		return nil //nolint:nilerr // there is nothing to restore
	}
	defer f.Close()
	if err = o.own.Put(ctx, d, size, f); err != nil && errors.Is(o.verify(ctx, d, nil), blobs.ErrDigestMismatch) {
		return nil // the blob counts as missing from now on
	}
	return err
}

func (o *Overlay) openLinked(d digest.Digest) (*os.File, int64, error) {
	size, ok := o.linkedSize(d)
	if !ok {
		return nil, 0, notFound(d)
	}
	f, info, err := o.open(d)
	if err != nil {
		return nil, 0, err
	}
	if info.Size() != size {
		o.markDamaged(d, info, blobs.ErrSizeMismatch)
		return nil, 0, errors.Join(notFound(d), f.Close())
	}
	return f, size, nil
}

// open opens containerd's file of d, linked or not. Every error matches [api.ErrNoBlob].
func (o *Overlay) open(d digest.Digest) (*os.File, fs.FileInfo, error) {
	if !o.IsEnabled() || d.Validate() != nil {
		return nil, nil, notFound(d)
	}
	info, err := os.Lstat(o.path(d))
	if err != nil || !info.Mode().IsRegular() || o.isDamaged(d, info) {
		return nil, nil, notFound(d)
	}
	f, err := os.Open(o.path(d))
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrNoBlob, err)
	}
	return f, info, nil
}

// path returns the path of a blob in containerd's store. d must be valid.
func (o *Overlay) path(d digest.Digest) string {
	return BlobPath(o.dir, d)
}

func notFound(d digest.Digest) error { return fmt.Errorf("%s: %w", d, api.ErrNoBlob) }
