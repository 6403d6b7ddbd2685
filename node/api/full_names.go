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

// FullNames expands abbreviated image and author names. [Client] implements it.
type FullNames interface {
	FullImages(ctx context.Context, name string, look bool) ([]FullName, error)
	FullAuthors(ctx context.Context, name string) ([]FullName, error)
}

type fullNamesResponse struct {
	Names []FullName `json:"names"`
}

func (s *server) fullNamesRoutes(mux *router) {
	if s.FullNames == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/names", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (fullNamesResponse, error) {
			q := r.URL.Query()
			if q.Has("author") {
				names, err := s.FullNames.FullAuthors(ctx, q.Get("author"))
				return fullNamesResponse{orEmpty(names)}, err
			}
			names, err := s.FullNames.FullImages(ctx, q.Get("ref"), q.Get("look") == "true")
			return fullNamesResponse{orEmpty(names)}, err
		})
	})
}

var _ FullNames = (*Client)(nil)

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
	var res fullNamesResponse
	err := c.call(ctx, http.MethodGet, "names?"+q.Encode(), nil, &res)
	return res.Names, err
}
