package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Block is an entry of the blocklist: an image, repository or author that the node neither serves nor fetches.
//
// See [authorlog.Block] for its fields.
type Block = authorlog.Block

// BlockRequest asks [Client.Block] to add an entry to the blocklist. Set Target to an image, a repository or an author.
// Reason is shown to clients whose request is refused.
//
// See [retention.BlockRequest] for its fields.
type BlockRequest = retention.BlockRequest

type BlocksResponseBody struct {
	Blocks []Block `json:"blocks"`
}

// Blocks returns the blocklist, newest first.
func (c *Client) Blocks(ctx context.Context) ([]Block, error) {
	var res BlocksResponseBody
	err := c.call(ctx, http.MethodGet, "blocks", nil, &res)
	return res.Blocks, err
}

// Block stops the node from serving or fetching an image, a repository, or an author's images.
func (c *Client) Block(ctx context.Context, req BlockRequest) (Block, error) {
	var res Block
	err := c.call(ctx, http.MethodPut, "blocks", req, &res)
	return res, err
}

// Unblock removes target, an image, repository or author, from the blocklist.
func (c *Client) Unblock(ctx context.Context, target string) (Block, error) {
	var res Block
	err := c.call(ctx, http.MethodDelete, "blocks?"+url.Values{"target": {target}}.Encode(), nil, &res)
	return res, err
}
