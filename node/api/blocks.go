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

// Blocks manages the blocklist of images, repositories and authors. [Client] implements it.
type Blocks interface {
	Blocks(context.Context) ([]Block, error)
	Block(context.Context, BlockRequest) (Block, error)
	Unblock(ctx context.Context, target string) (Block, error)
}

type blocksResponse struct {
	Blocks []Block `json:"blocks"`
}

func (s *server) blocksRoutes(mux *router) {
	if s.Blocks == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/blocks", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (blocksResponse, error) {
			all, err := s.Blocks.Blocks(ctx)
			return blocksResponse{orEmpty(all)}, err
		})
	})
	mux.HandleFunc("PUT /api/v1/blocks", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Blocks.Block) })
	mux.HandleFunc("DELETE /api/v1/blocks", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (Block, error) { return s.Blocks.Unblock(ctx, r.URL.Query().Get("target")) })
	})
}

var _ Blocks = (*Client)(nil)

// Blocks returns the blocklist, newest first.
func (c *Client) Blocks(ctx context.Context) ([]Block, error) {
	var res blocksResponse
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
