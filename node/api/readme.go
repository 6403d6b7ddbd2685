package api

import (
	"context"

	"github.com/dockchains/dockchain/internal/markdown"
)

// ReadmeResponseBody is a README with its parsed Markdown tree, for rendering in a web page.
type ReadmeResponseBody struct {
	Readme
	Nodes []markdown.Node `json:"nodes"`
}

// Readme is the README of an image, signed by its author.
//
// See [Client.Readme].
type Readme struct {
	Digest string `json:"digest"` // digest of the text
	Author string `json:"author"`
	Entry  uint64 `json:"entry"` // entry of the author's log that signs the digest
	Size   int64  `json:"size"`  // length of the text, in bytes
	Text   string `json:"text"`  // the README's content, in Markdown
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
}

// Readme returns the README of an image, which need not be on the node.
func (c *Client) Readme(ctx context.Context, target string) (Readme, error) {
	res, err := call(ctx, c, RouteReadme, RefParams{target})
	return res.Readme, err
}
