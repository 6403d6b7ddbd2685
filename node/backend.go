package node

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/imageio"
)

// ExportLog writes a log to dir, which is the client's directory if it lends its files.
func (b backend) ExportLog(ctx context.Context, name, dir string) (authorlog.ExportedLog, error) {
	return imageio.ExportLog(ctx, b.node.services.Reader, name, dir)
}
