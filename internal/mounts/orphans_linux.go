package mounts

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/snapshotter"
	"github.com/dockchains/dockchain/node/api"
)

// isOrphan reports whether l is an incomplete layer of containerd that the node no longer knows, as after the loss of
// its data. containerd takes the layer's images for complete, and would never download it.
func (l *layer) isOrphan() bool {
	return l.unplanned && l.isAttached() && !l.Delivered && !l.canSettle()
}

// mendOrphans lets the node take up the orphans that are being pulled again, and removes the images of the others from
// containerd.
func (s *service) mendOrphans(ctx context.Context) {
	for _, l := range s.copyLayers((*layer).isOrphan) {
		// Without a snapshot, containerd has downloaded the layer itself, or no longer needs it.
		if linked, _ := s.snapshots.Linked(ctx); linked[l.filesDir(s.Dir)] == nil || !s.isUnknown(ctx, l) {
			continue
		}
		if _, ok := s.Attach(ctx, l.Chain, l.Namespaces[0], l.Lowers); ok {
			continue
		}
		for _, namespace := range l.Namespaces {
			names, err := snapshotter.Containerd(s.Containerd).RemoveImagesWith(ctx, namespace, digest.Digest(l.Chain))
			if err != nil {
				s.log.Debug("cannot remove the images of a lost layer", "digest", l.Digest, "err", err)
			} else if names != nil {
				s.log.Warn("removed images whose download the node has lost; pull them again", "images", names)
			}
		}
	}
}

// isUnknown reports whether the node answers, and does not know l.
func (s *service) isUnknown(ctx context.Context, l *layer) bool {
	_, err := s.source(ctx, l)
	return errors.Is(err, api.ErrNotFound)
}
