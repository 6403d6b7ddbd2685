package network

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// stockAPI implements [httpapi.Stock].
type stockAPI struct{ n *Network }

// Images lists the local images. The disk usage totals include unfinished downloads and the database.
func (b stockAPI) Images(ctx context.Context, req api.ImagesRequest) (api.ImagesHere, error) {
	here, err := b.n.Collector.Images(ctx, req)
	if err != nil {
		return here, err
	}
	home := b.n.cfg.Home
	staging, content := b.n.Blobs.StagingDir(), filepath.Join(home, "blobs")
	unfinished, err := blobs.SizeOf(staging, func(path string) bool { return path == b.n.Blobs.UnsyncedDir() })
	if err != nil {
		return here, fmt.Errorf("measuring unfinished downloads: %w", err)
	}
	records, err := blobs.SizeOf(home, func(path string) bool { return path == staging || path == content })
	if err != nil {
		return here, fmt.Errorf("measuring the database: %w", err)
	}
	here.Add(retention.KindUnfinished, unfinished)
	here.Add(retention.KindDatabase, records)
	here.Reserved = min(b.n.Store.ReservedBytes(), records)
	if req.Kind != "" {
		here.Bytes = 0
		for _, k := range here.Kinds {
			if k.Kind == req.Kind {
				here.Bytes = k.Bytes
			}
		}
		here.ImageBytes = here.Bytes
	}
	return here, nil
}
