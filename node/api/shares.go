package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/cache/share"
)

// ShareRequest asks [Client.Share] to seed an image of another registry to the network. Set Name to the image, such as
// "postgres:17". Set Follow to also share the tag's later images.
//
// See [share.ShareRequest] for its fields.
type ShareRequest = share.ShareRequest

// SharedImage is an image of another registry that the node seeds to the network. [Client.Share] and [Client.Shares]
// return it.
//
// See [share.Shared] for its fields.
type SharedImage = share.Shared

type SharesResponseBody struct {
	Shares []SharedImage `json:"shares"`
}

// Share seeds an image from another registry to the network, and signs the digest that its tag points to.
func (c *Client) Share(ctx context.Context, req ShareRequest, progress func(Progress)) (SharedImage, error) {
	var res SharedImage
	err := c.stream(ctx, "shares", req, progress, &res)
	return res, err
}

// Shares lists the images from other registries that the node shares.
func (c *Client) Shares(ctx context.Context) ([]SharedImage, error) {
	var res SharesResponseBody
	err := c.call(ctx, http.MethodGet, "shares", nil, &res)
	return res.Shares, err
}

// Unshare stops seeding a shared image.
func (c *Client) Unshare(ctx context.Context, name string) error {
	if name == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "shares?"+url.Values{"name": {name}}.Encode(), nil, nil)
}
