package leakcheck

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// layersSuffix is appended to a private network's name to name the file that lists its layers (members.LayerFile).
const layersSuffix = ".layers"

// Track records the layers in a private network's blob store in a file in dir, and keeps adding new ones. Other
// networks check that file before they publish an image.
func Track(dir, network string, store *blobs.Store, log *slog.Logger) error {
	file, err := openList(dir, network)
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

// openList opens the list of a network in dir, for writing.
func openList(dir, network string) (*members.LayerFile, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return members.OpenLayerFile(filepath.Join(dir, network+layersSuffix))
}

// A listFile is a file with layers of a private network.
type listFile struct{ network, path string }

// listFiles returns the lists in dir. It includes the copies in networks that were restored, but not opened yet.
func listFiles(dir string) (lists []listFile, _ error) {
	entries, err := filesys.ListDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if network, ok := strings.CutSuffix(e.Name(), layersSuffix); ok {
			lists = append(lists, listFile{network, path})
			continue
		}
		restored, _ := restoredCopies(path, e.Name()) // a broken network must not stop the others
		lists = append(lists, restored...)
	}
	return lists, nil
}
