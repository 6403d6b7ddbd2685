package doctor

import (
	"context"

	"github.com/dockchains/dockchain/internal/units"
)

// checkContentStore reports how the node uses containerd's content store, if one is configured.
func checkContentStore(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	status, err := p.Node.Status(ctx)
	if err != nil || status.Storage == nil || status.Storage.Containerd == nil {
		return nil // checkStore reports the error
	}
	s := status.Storage.Containerd
	return ok("content", "the node serves "+units.Bytes(s.Bytes)+" of cached layers from containerd's store")
}
