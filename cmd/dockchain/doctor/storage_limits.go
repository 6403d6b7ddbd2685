package doctor

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// checkStorageLimits warns if the running node is beyond its quota or its setting keep_free.
func checkStorageLimits(ctx context.Context, p *Patient) []Line {
	if p.Node == nil || !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil || s.Storage == nil {
		return nil // reported by checkStore
	}
	return storageLimitLines(s.Storage)
}

func storageLimitLines(s *api.StorageStatus) []Line {
	switch {
	case s.Quota > 0 && s.Used > s.Quota:
		return warn("disk", "the storage quota is used up, so new images may not be cached",
			fmt.Sprintf("images use %s of %s", units.Bytes(s.Used), units.Bytes(s.Quota)),
			"use dockchain unpin and dockchain gc, or raise it: dockchain config set storage.quota SIZE")
	case s.Free >= lowDiskBytes && s.Free < s.KeepFree: // checkDisk reports less
		return warn("disk", "too little disk space is free, so new images are not cached",
			fmt.Sprintf("%s are free, and storage.keep_free is %s", units.Bytes(s.Free), units.Bytes(s.KeepFree)),
			freeSpaceFix)
	}
	return nil
}
