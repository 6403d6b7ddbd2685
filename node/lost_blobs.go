package node

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upkeep/healing"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

const (
	firstLossCheck      = 5 * time.Second // lets the node start first
	lossCheckInterval   = 10 * time.Minute
	lossRecheckInterval = 30 * time.Second // while blobs are lost, so that the problem ends soon after they return
	lossCheckIdleFactor = 500              // limits the checks to 0.2 % of the time
)

// keptBlobs maps the matching blobs of the images that the node must keep to the name of an image. These are the own,
// pushed, imported, pinned, followed and shared images, without a gateway's confirmed releases and the pins in except.
func (n *Node) keptBlobs(
	ctx context.Context, match func(digest.Digest) bool, except retention.PinSet,
) (map[digest.Digest]string, error) {
	isConfirmed, err := n.services.Collector.ConfirmedPushes()
	if err != nil {
		return nil, err
	}
	all, err := registry.NewKeeper(n.store.Registry(), n.blobs).PushedBlobs(match, isConfirmed)
	if err != nil {
		return nil, err
	}
	kept, err := n.services.Collector.KeptBlobs(ctx, match, except)
	maps.Copy(all, kept)
	return all, err
}

// keptWithAttachments returns all of keptBlobs, and the signatures and documents that go with them.
func (n *Node) keptWithAttachments(ctx context.Context, except retention.PinSet) (map[digest.Digest]string, error) {
	kept, err := n.keptBlobs(ctx, func(digest.Digest) bool { return true }, except)
	if err != nil {
		return nil, err
	}
	return kept, n.services.Collector.AddAttachments(kept, except)
}

// replaceablePins asks the registries of the pins which of them they still have. It also works on an offline node.
func (n *Node) replaceablePins(ctx context.Context) retention.PinSet {
	return n.services.Collector.ReplaceablePins(ctx, n.upstream.As(access.As(access.Local).Identity(), nil))
}

// lossFinder implements backup.LossFinder.
type lossFinder struct {
	node   *Node
	except retention.PinSet
}

// LostBlobs returns the kept blobs that are missing, or among the damaged ones.
func (f lossFinder) LostBlobs(ctx context.Context, damaged map[digest.Digest]bool) (health.LostBlobs, error) {
	n := f.node
	lost, err := n.keptBlobs(ctx, func(d digest.Digest) bool {
		_, err := n.services.Layers.Stat(d)
		return damaged[d] || errors.Is(err, api.ErrNoBlob)
	}, f.except)
	if err == nil && len(lost) > 0 { // the user may have removed an image meanwhile
		lost, err = n.keptBlobs(ctx, func(d digest.Digest) bool { return lost[d] != "" }, f.except)
	}
	return health.NewLostBlobs(lost), err
}

// missingBlobs looks for the kept blobs, and caches the result for the node's list of problems.
func (n *Node) missingBlobs(ctx context.Context) (health.LostBlobs, error) {
	lost, err := lossFinder{node: n}.LostBlobs(ctx, nil)
	if err == nil {
		n.lostBlobs.Store(&lost)
	}
	return lost, err
}

// watchForLostBlobs keeps the result of missingBlobs current. On a large store it waits longer between passes.
func (n *Node) watchForLostBlobs(ctx context.Context) {
	var checked time.Time
	var took time.Duration
	for pause := firstLossCheck; retry.Sleep(ctx, pause); pause = lossRecheckInterval {
		interval := lossCheckInterval
		if last := n.lostBlobs.Load(); last != nil && last.Count > 0 { // also if doctor has found them
			interval = 0
		}
		if time.Since(checked) < max(interval, lossCheckIdleFactor*took) {
			continue
		}
		checked = time.Now()
		if _, err := n.missingBlobs(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("cannot look for lost files of images", "err", err)
		}
		took = time.Since(checked)
	}
}

func (n *Node) refillDeps() healing.RefillDeps {
	return healing.RefillDeps{
		Store:     n.store,
		Blobs:     n.blobs,
		Retention: n.services.Collector,
		Images:    n.services.Seeder,
		IsRemoved: n.services.LocalImages.IsRemoved,
		ReadMap:   n.services.Content.ReadMap,
		KeptBlobs: func(ctx context.Context) (map[digest.Digest]string, error) {
			return n.keptWithAttachments(ctx, nil)
		},
	}
}
