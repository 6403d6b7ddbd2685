package contentstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

const (
	// leaseTime is when the lease of a pull expires (containerd 2.1, client/lease.go). An older blob is kept by an
	// image.
	leaseTime = 24 * time.Hour
	// maxWatched limits the open files. The oldest are closed first.
	maxWatched = 512
	// verifiedTTL is how long containerd's own check of a new file is trusted.
	verifiedTTL = time.Hour
	// oldLayerAge is longer than most pulls.
	oldLayerAge = 5 * time.Minute
)

// A Dropper deletes the node's copies of layers that containerd has, and takes them back if containerd discards them.
//
// With discard_unpacked_layers, only the lease of a pull keeps a layer in containerd's store. The files do not show
// whether that lease has ended, and unpacking can take any time. So a Dropper keeps containerd's file open. If the
// layer is deleted while its manifest stays, containerd has discarded it, and the open file still has the bytes. If
// the manifest goes too, the image was removed, probably to free the disk, and the node lets the layer go.
//
// A Dropper is not safe for concurrent use.
type Dropper struct {
	layers  *Overlay
	started time.Time
	watched []watchedLayer

	hasKept, hasRescued bool
}

type watchedLayer struct {
	digest    digest.Digest
	size      int64
	manifests []digest.Digest
	file      *os.File
	committed time.Time
}

// NewDropper returns a Dropper. Call [Dropper.Rescue] every few seconds: until then, deleted files use disk space.
func NewDropper(layers *Overlay) *Dropper {
	return &Dropper{layers: layers, started: time.Now(), hasKept: layers.hasOldLayer()}
}

// KeepsLayers reports whether containerd seems to keep its layers: it had an old one at the start, or one was dropped,
// and none has been discarded. Otherwise, drop only layers that it has had for longer than it takes to unpack them.
func (dr *Dropper) KeepsLayers() bool { return dr.hasKept && !dr.hasRescued }

// hasOldLayer reports whether containerd has a layer that no running pull explains.
func (o *Overlay) hasOldLayer() bool {
	if !o.IsEnabled() {
		return false
	}
	entries, _ := os.ReadDir(filepath.Join(o.dir, "blobs", digest.SHA256.String())) // Status reports errors
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		info, err := e.Info()
		return err == nil && info.Size() >= MinSize && time.Since(info.ModTime()) > oldLayerAge
	})
}

// Duplicates returns the blobs of at least MinSize that both stores have, and when containerd stored them.
func (dr *Dropper) Duplicates() (map[digest.Digest]time.Time, error) {
	found := map[digest.Digest]time.Time{}
	err := dr.layers.own.Walk(func(d digest.Digest, size int64) error {
		if size < MinSize {
			return nil
		}
		if at, ok := dr.layers.Committed(d); ok {
			found[d] = at
		}
		return nil
	})
	return found, err
}

// Drop replaces the node's copies of layers with links. Each layer maps to the manifests that list it. A copy stays if
// it was used since before (see [blobs.Store.Cutoff]), or if containerd's is not intact. A crash leaves the copy, the
// link, or both.
func (dr *Dropper) Drop(ctx context.Context, layers map[digest.Digest][]digest.Digest, before time.Time) error {
	var errs []error
	linked := map[digest.Digest]bool{}
	for d, manifests := range layers {
		switch err := dr.link(ctx, d, manifests); {
		case err == nil:
			linked[d], dr.hasKept = true, true
		case !errors.Is(err, api.ErrNoBlob) && !errors.Is(err, blobs.ErrDigestMismatch):
			errs = append(errs, err)
		}
	}
	needed := func(d digest.Digest) bool { return !linked[d] }
	err := dr.layers.own.Collect(before, false, needed, func(d digest.Digest, size int64) {
		dr.layers.log.Debug("dropped a layer that containerd has", "digest", d, "size", size)
	})
	return errors.Join(append(errs, err)...)
}

// link links containerd's file of d, if it is intact, and starts watching it.
func (dr *Dropper) link(ctx context.Context, d digest.Digest, manifests []digest.Digest) error {
	size, err := dr.layers.own.Stat(d)
	if err != nil {
		return err
	}
	f, info, err := dr.layers.open(d)
	if err != nil {
		return err
	}
	committed := info.ModTime()
	// An earlier run may have found the file damaged.
	if info.Size() != size || committed.Before(dr.started) || time.Since(committed) > verifiedTTL {
		err = dr.layers.verify(ctx, d, nil)
	}
	if err == nil {
		err = dr.layers.Link(d, size)
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if len(dr.watched) == maxWatched {
		_ = dr.watched[0].file.Close() // read-only
		dr.watched = dr.watched[1:]
	}
	dr.watched = append(dr.watched, watchedLayer{d, size, manifests, f, committed})
	return nil
}

// Rescue copies the dropped layers that containerd has discarded back into the node's store.
func (dr *Dropper) Rescue(ctx context.Context) (err error) {
	dr.watched = slices.DeleteFunc(dr.watched, func(l watchedLayer) bool {
		exists := dr.exists(l.digest)
		if exists && time.Since(l.committed) < leaseTime {
			return false
		}
		if _, linked := dr.layers.linkedSize(l.digest); linked && !exists && slices.ContainsFunc(l.manifests, dr.exists) {
			dr.hasRescued = true
			err = errors.Join(err, dr.layers.own.Put(ctx, l.digest, l.size, l.file))
		}
		_ = l.file.Close() // read-only
		return true
	})
	return err
}

func (dr *Dropper) exists(d digest.Digest) bool {
	_, err := os.Lstat(dr.layers.path(d))
	return err == nil
}

// Close stops watching all layers.
func (dr *Dropper) Close() {
	for _, l := range dr.watched {
		_ = l.file.Close() // read-only
	}
	dr.watched = nil
}
