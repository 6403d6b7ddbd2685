package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Types for storage limits and for pins, which protect images from garbage collection.
type (
	Followed      = retention.Followed
	Pin           = retention.Pin
	PinRequest    = retention.PinRequest
	Pins          = retention.Pins
	StorageConfig = retention.StorageConfig
)

// Disk usage and garbage collection.
type (
	CollectRequest = retention.CollectRequest
	Collected      = retention.Collected
	CollectedItem  = retention.CollectedItem
	ImageHere      = retention.ImageHere
	ImagesHere     = retention.ImagesHere
	ImagesRequest  = retention.ImagesRequest
	KindHere       = retention.KindHere
	Shelf          = retention.Shelf
	StorageFigures = retention.StorageFigures
	StorageStatus  = retention.StorageStatus
	Sweep          = retention.Sweep
)

// Categories of disk usage other than images.
const (
	KindUnfinished = retention.KindUnfinished
	KindDatabase   = retention.KindDatabase
)

// ListImages lists the local images, largest first, with the blob store's disk usage by category.
func (x *Exchange) ListImages(ctx context.Context, req ImagesRequest) (ImagesHere, error) {
	return x.services().Collector.Images(ctx, req)
}

// Collect removes unused data, and evicts images if storage exceeds the quota.
func (x *Exchange) Collect(ctx context.Context, req CollectRequest, report func(Progress)) (Collected, error) {
	return x.services().Collector.Collect(ctx, req, report)
}

// Pin protects an image from garbage collection, and fetches the image if it is not local.
func (x *Exchange) Pin(ctx context.Context, req PinRequest, report func(Progress)) (Pin, error) {
	return x.services().Actions.Images.Pin(ctx, req, report)
}

// Pins lists the pins, the oldest first.
func (x *Exchange) Pins(ctx context.Context) (Pins, error) {
	return x.services().Pinner.Pins(ctx)
}

// StorageFigures returns the storage counters, for metrics.
func (x *Exchange) StorageFigures() StorageFigures {
	return x.services().Collector.StorageStats()
}

// Unpin removes the pin that protects target from garbage collection, or stops fetching a repository's new images.
func (x *Exchange) Unpin(ctx context.Context, target string) error {
	return x.services().Pinner.Unpin(ctx, target)
}
