package doctor

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// storageOf returns the node's usage and limits, which are zero if they are unknown.
func storageOf(ctx context.Context, p *Patient) *api.StorageStatus {
	var s api.Status
	if p.Node != nil {
		s, _ = p.Node.Status(ctx) // checkStore reports the error
	}
	return cmp.Or(s.Storage, &api.StorageStatus{})
}

// storageLimitLines warns if the quota or the setting keep_free prevents caching.
func storageLimitLines(s *api.StorageStatus) []Line {
	return problemLines("disk", health.Storage(s.Used, s.Quota, s.Free, s.KeepFree))
}
