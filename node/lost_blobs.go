package node

import (
	"context"
	"errors"
	"maps"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/health"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/storage/healing"
	"github.com/dockchains/dockchain/node/registry"
)

// keptBlobs maps the matching blobs of own, kept and pushed images to the name of an image.
func (n *Node) keptBlobs(ctx context.Context, match func(digest.Digest) bool) (map[digest.Digest]string, error) {
	all, err := registry.NewKeeper(n.store.Registry(), n.blobs).PushedBlobs(match)
	if err != nil {
		return nil, err
	}
	kept, err := n.services.Collector.KeptBlobs(ctx, match)
	maps.Copy(all, kept)
	return all, err
}

// lossFinder implements backup.LossFinder.
type lossFinder struct{ node *Node }

// LostBlobs returns the kept blobs that are missing, or among the damaged ones.
func (f lossFinder) LostBlobs(ctx context.Context, damaged map[digest.Digest]bool) (health.LostBlobs, error) {
	n := f.node
	lost, err := n.keptBlobs(ctx, func(d digest.Digest) bool {
		_, err := n.services.Layers.Stat(d)
		return damaged[d] || errors.Is(err, blobs.ErrNotFound)
	})
	if err == nil && len(lost) > 0 { // the user may have removed an image meanwhile
		lost, err = n.keptBlobs(ctx, func(d digest.Digest) bool { return lost[d] != "" })
	}
	return health.NewLostBlobs(lost), err
}

func (n *Node) missingBlobs(ctx context.Context) (health.LostBlobs, error) {
	return lossFinder{n}.LostBlobs(ctx, nil)
}

func (n *Node) refillDeps() healing.RefillDeps {
	return healing.RefillDeps{
		Store:     n.store,
		Blobs:     n.blobs,
		Retention: n.services.Collector,
		Images:    n.services.Seeder,
		KeptBlobs: n.keptBlobs,
		IsRemoved: n.services.LocalImages.IsRemoved,
		ReadMap:   n.services.Content.ReadMap,
	}
}
