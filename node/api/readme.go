package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/internal/markdown"
	"github.com/dockchains/dockchain/node/release/documents"
)

// Readme is an image's README, signed by the image's author. [Client.Readme] returns it.
//
// See [documents.Readme] for its fields.
type Readme = documents.Readme

// Readmes looks up the READMEs of images. [Client] implements it.
type Readmes interface {
	Readme(ctx context.Context, target string) (Readme, error)
}

// readmeResponse is a README with its parsed Markdown tree, for rendering in a web page.
type readmeResponse struct {
	Readme
	Nodes []markdown.Node `json:"nodes"`
}

func (s *server) readmesRoutes(mux *router) {
	if s.Readmes == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/readme", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (readmeResponse, error) {
			readme, err := s.Readmes.Readme(ctx, r.URL.Query().Get("ref"))
			if err != nil {
				return readmeResponse{}, err
			}
			return readmeResponse{readme, orEmpty(markdown.Parse(readme.Text))}, nil
		})
	})
}

var _ Readmes = (*Client)(nil)

// Readme returns the README of an image, which need not be on the node.
func (c *Client) Readme(ctx context.Context, target string) (Readme, error) {
	var res readmeResponse
	err := c.call(ctx, http.MethodGet, "readme?"+url.Values{"ref": {target}}.Encode(), nil, &res)
	return res.Readme, err
}
