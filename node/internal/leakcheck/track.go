package leakcheck

import (
	"log/slog"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/members"
)

// layersSuffix turns the path of a secondary network's data directory into that of its members.LayerFile.
const layersSuffix = ".layers"

// Track lists the current and future layers of store, which belongs to the private network in home.
func Track(home string, store *blobs.Store, log *slog.Logger) error {
	file, err := members.OpenLayerFile(filepath.Clean(home) + layersSuffix)
	if err != nil {
		return err
	}
	record := func(d digest.Digest, size int64) error { return file.Record(store.Path(d), size) }
	store.OnAdded(func(d digest.Digest, size int64) {
		if err := record(d, size); err != nil {
			log.Warn("cannot note which layers are private; the next start does", "err", err)
		}
	})
	return store.Walk(record)
}
