package mounts

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

// isOwed reports whether containerd has skipped the download of l, and still lacks its blob. It takes the layer's
// images for complete, and would never download it.
func (l *layer) isOwed() bool { return l.isAttached() && l.Boot != "" && !l.Delivered }

// isOrphan reports whether the node cannot complete l without a new pull. It has lost its data, or all sources.
func (l *layer) isOrphan() bool { return (l.unplanned || l.stranded) && l.isOwed() && !l.canSettle() }

// mendOrphans lets the node take up the orphans that are being pulled again, and removes the images of the others from
// containerd.
func (s *service) mendOrphans(ctx context.Context) {
	for _, l := range s.copyLayers((*layer).isOrphan) {
		// Without a snapshot, containerd has downloaded the layer itself, or no longer needs it.
		if linked, _ := s.snapshots.Linked(ctx); linked[l.filesDir(s.Dir)] == nil {
			continue
		}
		if s.isStranded(l.ID) || (l.unplanned && s.isUnknown(ctx, l) && !s.reattach(ctx, l)) {
			s.removeImages(ctx, l)
		}
	}
}

// isStranded looks at the newest plan, because a pull may have just begun.
func (s *service) isStranded(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.layers[id] != nil && s.layers[id].stranded
}

// reattach reports whether the node takes up l again.
func (s *service) reattach(ctx context.Context, l *layer) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_, err := s.attach(ctx, api.ChainRequest{Chain: l.Chain, Owed: true}, l.Namespaces[0], l.Lowers)
	return err == nil || errors.Is(err, api.ErrDownloading)
}

func (s *service) removeImages(ctx context.Context, l *layer) {
	names, err := l.removeImages(ctx, s.Containerd)
	if err != nil {
		s.log.Debug("cannot remove the images of an incomplete layer", "digest", l.Digest, "err", err)
	}
	if names != nil {
		s.log.Warn("removed images whose download cannot finish; pull them again", "images", names)
	}
}

// removeImages removes the images that have l from the containerd at socket, and returns their names.
func (l *layer) removeImages(ctx context.Context, socket string) (names []string, err error) {
	for _, namespace := range l.Namespaces {
		removed, failed := snapshotter.Containerd(socket).RemoveImagesWith(ctx, namespace, digest.Digest(l.Chain))
		names, err = append(names, removed...), errors.Join(err, failed)
	}
	return names, err
}

// RemoveIncomplete removes the images that still wait for layers of the service in dir from the containerd at socket.
// It returns their names.
func RemoveIncomplete(ctx context.Context, dir, socket string) (names []string, err error) {
	layers, err := loadState(dir)
	for _, l := range layers {
		if l.isOwed() && err == nil {
			var removed []string
			removed, err = l.removeImages(ctx, socket)
			names = append(names, removed...)
		}
	}
	return names, err
}

// isUnknown reports whether the node answers, and does not know l.
func (s *service) isUnknown(ctx context.Context, l *layer) bool {
	_, err := s.source(ctx, l)
	return errors.Is(err, api.ErrNotFound)
}
