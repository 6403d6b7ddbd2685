package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/internal/trustpolicy"
)

// FullName is an image or an author that a short name may mean.
type FullName = trustpolicy.FullName

// FullNames finds what people mean by short names. A [Client] is one.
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

// FullImages gives the images that a name without its author, or with a short id, may mean;
// none where the name means itself. With look, Docker Hub is asked too, whose image comes first.
func (c *Client) FullImages(ctx context.Context, name string, look bool) ([]FullName, error) {
	return c.queryFullNames(ctx, url.Values{"ref": {name}, "look": {strconv.FormatBool(look)}})
}

// FullAuthors gives the authors that a short id may mean; none where the name means itself.
func (c *Client) FullAuthors(ctx context.Context, name string) ([]FullName, error) {
	return c.queryFullNames(ctx, url.Values{"author": {name}})
}

func (c *Client) queryFullNames(ctx context.Context, q url.Values) ([]FullName, error) {
	var res fullNamesResponse
	err := c.call(ctx, http.MethodGet, "names?"+q.Encode(), nil, &res)
	return res.Names, err
}
