package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// ImagesHere is the result of [Client.Images]: a page of the images on the node's disk, largest first, with the disk
// usage of each kind.
//
// See [retention.ImagesHere] for its fields.
type ImagesHere = retention.ImagesHere

// ImagesRequest selects the page of local images that [Client.Images] returns. The zero value selects the 100 largest.
// Set Limit and Offset for other pages, or Kind to list only one kind, such as "pinned".
//
// See [retention.ImagesRequest] for its fields.
type ImagesRequest = retention.ImagesRequest

// RemoveRequest asks [Client.Remove] to delete an image from the node's disk. Set Image to a name, digest or magnet
// link. Set Yes to confirm the removal of an image that you published, share or pinned.
//
// See [retention.RemoveRequest] for its fields.
type RemoveRequest = retention.RemoveRequest

// RemovedImage is the result of [Client.Remove]: the names that were removed, the names that remain, and the bytes
// freed.
//
// See [retention.Removed] for its fields.
type RemovedImage = retention.Removed

// Types that describe local images and their disk usage.
type (
	ImageHere    = retention.ImageHere
	KindHere     = retention.KindHere
	RevokedImage = retention.RevokedImage
)

// MissingReleases describes the user's own releases that are not on the disk.
type MissingReleases = views.MissingReleases

// Remove removes an image from the node's disk.
func (c *Client) Remove(ctx context.Context, req RemoveRequest) (RemovedImage, error) {
	if req.Image == "" {
		return RemovedImage{}, fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	q := url.Values{"image": {req.Image}}
	if req.Yes {
		q.Set("yes", "true")
	}
	if req.DryRun { // earlier releases would ignore a flag, and remove the image
		q = url.Values{"preview": {req.Image}}
	}
	var res RemovedImage
	err := c.call(ctx, http.MethodDelete, "images?"+q.Encode(), nil, &res)
	return res, err
}

// Images returns a page of the local images, largest first, with totals for all of them.
func (c *Client) Images(ctx context.Context, req ImagesRequest) (ImagesHere, error) {
	q := url.Values{}
	if req.Kind != "" {
		q.Set("kind", req.Kind)
	}
	for name, value := range map[string]int{"limit": req.Limit, "offset": req.Offset} {
		if value != 0 {
			q.Set(name, strconv.Itoa(value))
		}
	}
	var res ImagesHere
	err := c.call(ctx, http.MethodGet, "images?"+q.Encode(), nil, &res)
	return res, err
}
