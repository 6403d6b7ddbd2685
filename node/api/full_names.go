package api

import (
	"context"

	"github.com/dockchains/dockchain/reputation/runs"
)

type FullNamesResponseBody struct {
	Names []FullName `json:"names"`
}

// FullName is one possible expansion of an abbreviated image name or author id.
//
// See [Client.FullImages] and [Client.FullAuthors].
type FullName struct {
	// Name is the image as search lists it, or the author's id.
	Name     string         `json:"name"`
	Author   string         `json:"author"`             // the matching author; "" for an image of Docker Hub
	Known    bool           `json:"known"`              // the author is you, someone you gave an alias, or someone you trust
	Standing *runs.Standing `json:"standing,omitempty"` // the image's score
}

// FullImages returns the images that match name, which lacks an author or has an abbreviated author id. It returns
// none if name is already complete. If look is true, it also looks for name on Docker Hub and lists a match first.
func (c *Client) FullImages(ctx context.Context, name string, look bool) ([]FullName, error) {
	res, err := call(ctx, c, RouteFullNames, FullNamesParams{Ref: name, Look: look})
	return res.Names, err
}

// FullAuthors returns the authors that match an abbreviated id. It returns none if name is already complete.
func (c *Client) FullAuthors(ctx context.Context, name string) ([]FullName, error) {
	res, err := call(ctx, c, RouteFullNames, FullNamesParams{Author: &name})
	return res.Names, err
}
