package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// FullName is an image or author that matches an abbreviated name. [Client.FullImages] and [Client.FullAuthors] return
// it.
//
// See [trustpolicy.FullName] for its fields.
type FullName = trustpolicy.FullName

type FullNamesResponseBody struct {
	Names []FullName `json:"names"`
}

// FullImages returns the images that match name, which lacks an author or has an abbreviated author id. It returns
// none if name is already complete. If look is true, it also looks for name on Docker Hub and lists a match first.
func (c *Client) FullImages(ctx context.Context, name string, look bool) ([]FullName, error) {
	return c.queryFullNames(ctx, url.Values{"ref": {name}, "look": {strconv.FormatBool(look)}})
}

// FullAuthors returns the authors that match an abbreviated id. It returns none if name is already complete.
func (c *Client) FullAuthors(ctx context.Context, name string) ([]FullName, error) {
	return c.queryFullNames(ctx, url.Values{"author": {name}})
}

func (c *Client) queryFullNames(ctx context.Context, q url.Values) ([]FullName, error) {
	var res FullNamesResponseBody
	err := c.call(ctx, http.MethodGet, "names?"+q.Encode(), nil, &res)
	return res.Names, err
}
