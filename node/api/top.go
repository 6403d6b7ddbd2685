package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/audit/tally"
)

// TopRequest filters and orders the ranking that [Client.Top] returns. By default, the images with the most days
// without a failure come first. Set Worst to list those that failed, Image to filter by name, or Limit.
//
// See [tally.Request] for its fields.
type TopRequest = tally.Request

// RanImage holds the statistics on how one image ran on the node's machine.
type RanImage = tally.Image

// TopImages is a ranked list of the images that ran on this machine.
type TopImages struct {
	Images []RanImage `json:"images"`
	Total  int        `json:"total"`
}

// Top ranks images by how well they ran on the node's machine.
func (c *Client) Top(ctx context.Context, req TopRequest) (TopImages, error) {
	q := url.Values{"limit": {fmt.Sprint(req.Limit)}}
	if req.Worst {
		q.Set("order", "worst")
	}
	if req.Image != "" {
		q.Set("image", req.Image)
	}
	var res TopImages
	err := c.call(ctx, http.MethodGet, "top?"+q.Encode(), nil, &res)
	return res, err
}
