package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Blocks manages the blocklist of images, repositories and authors. [api.Client] implements it.
type Blocks interface {
	Blocks(context.Context) ([]api.Block, error)
	Block(context.Context, api.BlockRequest) (api.Block, error)
	Unblock(ctx context.Context, target string) (api.Block, error)
}

// Blocks adds the routes for the blocklist.
func (m *Mux) Blocks(blocks Blocks) {
	handleNoInput(m, api.RouteBlocks, func(ctx context.Context) (api.BlocksResponseBody, error) {
		all, err := blocks.Blocks(ctx)
		return api.BlocksResponseBody{Blocks: orEmpty(all)}, err
	})
	handle(m, api.RouteBlock, blocks.Block)
	handle(m, api.RouteUnblock, func(ctx context.Context, p api.TargetParams) (api.Block, error) {
		return blocks.Unblock(ctx, p.Target)
	})
}
