package api

import (
	"context"
	"net/http"
)

type RefsResponseBody struct {
	Refs []string `json:"refs"`
}

// KeptReleases lists, in sorted order, the current releases that a keeper's rules and pins keep. Other nodes list none.
func (c *Client) KeptReleases(ctx context.Context) ([]string, error) {
	var res RefsResponseBody
	err := c.call(ctx, http.MethodGet, "kept-releases", nil, &res)
	return res.Refs, err
}

// Unpublished lists the pushes that no release contains, if the node has a key for CI.
func (c *Client) Unpublished(ctx context.Context) ([]string, error) {
	var res RefsResponseBody
	err := c.call(ctx, http.MethodGet, "unpublished", nil, &res)
	return res.Refs, err
}
