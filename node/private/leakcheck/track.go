package leakcheck

import (
	"log/slog"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// layersSuffix is appended to a private network's name to name the file that lists its layers (members.LayerFile).
const layersSuffix = ".layers"

// Track records the layers in a private network's blob store in a file in dir, and keeps adding new ones. Other
// networks check that file before they publish an image.
func Track(dir, network string, store *blobs.Store, log *slog.Logger) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	file, err := members.OpenLayerFile(filepath.Join(dir, network+layersSuffix))
	if err != nil {
		return err
	}
	record := func(d digest.Digest, size int64) error { return file.Record(store.Path(d), size) }
	store.OnAdded(func(d digest.Digest, size int64) {
		if err := record(d, size); err != nil {
			log.Warn("cannot record which layers are private until the next start", "err", err)
		}
	})
	return store.Walk(record)
}
