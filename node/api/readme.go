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

// ReadmeResponseBody is a README with its parsed Markdown tree, for rendering in a web page.
type ReadmeResponseBody struct {
	Readme
	Nodes []markdown.Node `json:"nodes"`
}

// Readme returns the README of an image, which need not be on the node.
func (c *Client) Readme(ctx context.Context, target string) (Readme, error) {
	var res ReadmeResponseBody
	err := c.call(ctx, http.MethodGet, "readme?"+url.Values{"ref": {target}}.Encode(), nil, &res)
	return res.Readme, err
}
