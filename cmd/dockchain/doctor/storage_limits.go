package doctor

import (
	"context"

	"github.com/dockchains/dockchain/internal/health"
	"github.com/dockchains/dockchain/node/api"
)

// checkStorageLimits warns if the quota or the setting keep_free prevents caching.
func checkStorageLimits(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil || s.Storage == nil {
		return nil // reported by checkStore
	}
	return storageLimitLines(s.Storage)
}

func storageLimitLines(s *api.StorageStatus) []Line {
	return problemLines("disk", health.Storage(s.Used, s.Quota, s.Free, s.KeepFree))
}
