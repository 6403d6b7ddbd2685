package api

import "context"

type RefsResponseBody struct {
	Refs []string `json:"refs"`
}

// KeptReleases lists, in sorted order, the current releases that a keeper's rules and pins keep. Other nodes list none.
func (c *Client) KeptReleases(ctx context.Context) ([]string, error) {
	res, err := call(ctx, c, RouteKeptReleases, None{})
	return res.Refs, err
}

// Unpublished lists the pushes that no release contains, if the node has a key for CI.
func (c *Client) Unpublished(ctx context.Context) ([]string, error) {
	res, err := call(ctx, c, RouteUnpublished, None{})
	return res.Refs, err
}
