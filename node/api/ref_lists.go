package api

import (
	"context"
	"net/http"
)

type refsResponse struct {
	Refs []string `json:"refs"`
}

// serveRefs answers with the result of list, which may be nil.
func serveRefs(list func(context.Context) ([]string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (_ refsResponse, err error) {
			var refs []string
			if list != nil {
				refs, err = list(ctx)
			}
			return refsResponse{orEmpty(refs)}, err
		})
	}
}

// KeptReleases lists, in sorted order, the current releases that a keeper's rules and pins keep. Other nodes list none.
func (c *Client) KeptReleases(ctx context.Context) ([]string, error) {
	var res refsResponse
	err := c.call(ctx, http.MethodGet, "kept-releases", nil, &res)
	return res.Refs, err
}

// Unpublished lists the pushes that no release contains, if the node has a key for CI.
func (c *Client) Unpublished(ctx context.Context) ([]string, error) {
	var res refsResponse
	err := c.call(ctx, http.MethodGet, "unpublished", nil, &res)
	return res.Refs, err
}
