package mounts

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/layerindex"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/snapshotter"
)

// To settle a downloaded layer is to make it an ordinary one: containerd gets its blob, and its snapshots are unpacked.
// That also repairs a layer that was mounted on a false claim, because it relies only on the layer's digests.

var settleBackoff = retry.Backoff{Min: time.Second, Max: 5 * time.Minute}

// canSettle reports whether l is a layer of containerd whose blob is downloaded, and may match its diff ID.
func (l *layer) canSettle() bool {
	if !l.isAttached() || !l.Whole && l.Broken == "" || errors.Is(l.settleErr, snapshotter.ErrWrongDiffID) {
		return false
	}
	_, err := os.Stat(l.Blob)
	return err == nil
}

// settleLayers settles layers until ctx is done.
func (s *service) settleLayers(ctx context.Context) {
	for retry.Sleep(ctx, pollInterval) {
		s.mendOrphans(ctx)
		for _, l := range s.copyLayers((*layer).isDue) {
			s.recordSettled(l, s.settle(ctx, l))
		}
	}
}

func (l *layer) isDue() bool { return l.canSettle() && time.Now().After(l.settleAt) }

// copyLayers returns copies of the layers that match, lowest first.
func (s *service) copyLayers(match func(*layer) bool) (all []*layer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.layers {
		if match(l) {
			all = append(all, new(*l))
		}
	}
	slices.SortFunc(all, func(a, b *layer) int { return cmp.Compare(len(a.Lowers), len(b.Lowers)) })
	return all
}

func (s *service) settle(ctx context.Context, l *layer) error {
	var errs []error
	if !l.Delivered {
		errs = append(errs, s.deliver(ctx, l))
	}
	linked, err := s.snapshots.Linked(ctx)
	for _, key := range linked[l.filesDir(s.Dir)] {
		if err := s.unpack(ctx, l, key); !errors.Is(err, snapshotter.ErrLowerPending) {
			errs = append(errs, err)
		}
	}
	return errors.Join(err, errors.Join(errs...))
}

// deliver gives l's blob to containerd. For a broken layer, it also records which images have it.
func (s *service) deliver(ctx context.Context, l *layer) error {
	f, err := l.open(l.Blob)
	if err != nil {
		return err
	}
	defer f.Close()
	containerd := snapshotter.Containerd(s.Containerd)
	blob := ocispec.Descriptor{Digest: digest.Digest(cmp.Or(l.Packed, l.Digest)), Size: cmp.Or(l.PackedSize, l.Size)}
	var images []string
	for _, namespace := range l.Namespaces {
		if err := containerd.WriteBlob(ctx, namespace, blob, io.NewSectionReader(f, 0, blob.Size)); err != nil {
			return err
		}
		if l.Broken != "" {
			names, err := containerd.ImagesWith(ctx, namespace, digest.Digest(l.Chain))
			if err != nil {
				return err
			}
			images = append(images, names...)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if current := s.layers[l.ID]; current != nil && current.lastUsed.Equal(l.lastUsed) { // not attached again since
		for _, name := range images {
			current.addUser("image " + name)
		}
		current.Delivered, s.changed = true, true
	}
	return saveState(s.Dir, s.sorted())
}

func (s *service) unpack(ctx context.Context, l *layer, key string) error {
	path := l.Blob
	if l.Whole {
		path = l.File // the node has decompressed it
	}
	f, err := l.open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	tar, err := layerindex.OpenTar(f, layerindex.MaxZstdWindow)
	if err != nil {
		return err
	}
	defer tar.Close()
	return s.snapshots.Unpack(ctx, key, tar, digest.Digest(l.Digest))
}

func (s *service) recordSettled(settled *layer, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.layers[settled.ID]
	if l == nil {
		return
	}
	s.changed = s.changed || err != nil || l.settleErr != nil
	if l.settleErr = err; err != nil {
		s.log.Warn("cannot make a complete layer an ordinary one", "digest", l.Digest, "err", err)
		l.settlePause = settleBackoff.Next(l.settlePause)
		l.settleAt = time.Now().Add(l.settlePause)
	}
}
