package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// PinRequest asks [Client.Pin] to keep an image, regardless of the disk quota. Set Target to a name, a magnet link or
// the digest of a local image. Set Follow to keep the newest image of a repository or tag pinned.
//
// See [retention.PinRequest] for its fields.
type PinRequest = retention.PinRequest

// Pin is a pinned image, which garbage collection does not remove. [Client.Pin] returns it.
//
// See [retention.Pin] for its fields.
type Pin = retention.Pin

// Pins is the result of [Client.Pins]: the pinned images and the followed repositories.
//
// See [retention.Pins] for its fields.
type Pins = retention.Pins

// CollectRequest holds the options of [Client.Collect]. The zero value collects garbage with the node's own settings.
// Set DryRun to list what would be removed, or To to evict images until at most that many bytes are used.
//
// See [retention.CollectRequest] for its fields.
type CollectRequest = retention.CollectRequest

// Collected is the result of [Client.Collect]: the items that garbage collection removed, and the bytes that it freed.
//
// See [retention.Collected] for its fields.
type Collected = retention.Collected

// Types for pins, garbage collection and disk usage.
type (
	Followed      = retention.Followed
	CollectedItem = retention.CollectedItem
	StorageStatus = retention.StorageStatus
)

// ErrStorageQuota means that retained images fill the storage quota.
var ErrStorageQuota = errdefs.ErrStorageQuota

// Pin protects an image from garbage collection, and fetches it if necessary.
func (c *Client) Pin(ctx context.Context, req PinRequest, progress func(Progress)) (Pin, error) {
	var res Pin
	err := c.stream(ctx, "pins", req, progress, &res)
	return res, err
}

// Unpin removes the pin that protects target from garbage collection, or stops fetching a repository's new images.
func (c *Client) Unpin(ctx context.Context, target string) error {
	if target == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "pins?"+url.Values{"target": {target}}.Encode(), nil, nil)
}

// Pins lists the pinned images and followed repositories.
func (c *Client) Pins(ctx context.Context) (Pins, error) {
	var res Pins
	err := c.call(ctx, http.MethodGet, "pins", nil, &res)
	return res, err
}

// Collect runs garbage collection.
func (c *Client) Collect(ctx context.Context, req CollectRequest, progress func(Progress)) (Collected, error) {
	var res Collected
	err := c.stream(ctx, "gc", req, progress, &res)
	return res, err
}
