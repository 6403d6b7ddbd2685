package imageio

import (
	"context"

	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upkeep/stick"
)

// Sticks is a [stick.Service] that opens files through the API client, if that provides file access.
type Sticks struct{ Service *stick.Service }

// Export is [stick.Service.Export].
func (s Sticks) Export(ctx context.Context, req stick.ExportRequest, report func(transfers.Progress)) (stick.Result, error) {
	return s.Service.Export(withClientFiles(ctx), req, report)
}

// Import is [stick.Service.Import].
func (s Sticks) Import(ctx context.Context, req stick.ImportRequest, report func(transfers.Progress)) (stick.Result, error) {
	return s.Service.Import(withClientFiles(ctx), req, report)
}
