package imageio

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/stick"
)

// Sticks is a [stick.Service] that opens files through the API client, if that provides file access.
type Sticks struct{ Service *stick.Service }

// Export is [stick.Service.Export].
func (s Sticks) Export(ctx context.Context, req api.StickExportRequest, report func(api.Progress)) (api.StickResult, error) {
	return s.Service.Export(withClientFiles(ctx), req, report)
}

// Import is [stick.Service.Import].
func (s Sticks) Import(ctx context.Context, req api.StickImportRequest, report func(api.Progress)) (api.StickResult, error) {
	return s.Service.Import(withClientFiles(ctx), req, report)
}
