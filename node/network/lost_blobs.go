package network

import (
	"context"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/upkeep/healing"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

const (
	firstLossCheck      = 5 * time.Second // lets the node start first
	lossCheckInterval   = 10 * time.Minute
	lossRecheckInterval = 30 * time.Second // while blobs are lost, so that the problem ends soon after they return
	lossCheckIdleFactor = 500              // limits the checks to 0.2 % of the time
)

// lossFinder implements backup.LossFinder.
type lossFinder struct {
	n      *Network
	except retention.PinSet
}

// LostBlobs returns the kept blobs that are missing, or among the damaged ones.
func (f lossFinder) LostBlobs(ctx context.Context, damaged map[digest.Digest]bool) (health.LostBlobs, error) {
	n := f.n
	lost, err := n.keptBlobs(ctx, func(d digest.Digest) bool {
		_, err := n.Layers.Stat(d)
		return damaged[d] || errors.Is(err, api.ErrNoBlob)
	}, f.except)
	if err == nil && len(lost) > 0 { // the user may have removed an image meanwhile
		lost, err = n.keptBlobs(ctx, func(d digest.Digest) bool { return lost[d] != "" }, f.except)
	}
	return health.NewLostBlobs(lost), err
}

// missingBlobs looks for the kept blobs, and caches the result for the node's list of problems.
func (n *Network) missingBlobs(ctx context.Context) (health.LostBlobs, error) {
	lost, err := lossFinder{n: n}.LostBlobs(ctx, nil)
	if err == nil {
		n.lostBlobs.Store(&lost)
	}
	return lost, err
}

// watchForLostBlobs keeps the result of missingBlobs current. On a large store it waits longer between passes.
func (n *Network) watchForLostBlobs(ctx context.Context) {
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

// RefillDeps returns what [healing.Dir.Refill] needs of the network.
func (n *Network) RefillDeps() healing.RefillDeps {
	return healing.RefillDeps{
		Store:     n.Store,
		Blobs:     n.Blobs,
		Retention: n.Collector,
		Images:    n.Seeder,
		IsRemoved: n.LocalImages.IsRemoved,
		ReadMap:   n.Content.ReadMap,
		KeptBlobs: func(ctx context.Context) (map[digest.Digest]string, error) {
			return n.keptWithAttachments(ctx, nil)
		},
		MergeLayerList: n.layerLists().Merge,
	}
}
