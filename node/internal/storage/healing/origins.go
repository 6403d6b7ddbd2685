package healing

import (
	"os"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
)

// The database has the origins of files, which say who may read them. A layer without an origin needs a proof. Two
// other kinds of files would get the benefit of the doubt, so they are deleted.

// dropPartials deletes all partial downloads, which would count as an earlier version's.
func dropPartials(content *blobs.Store) error {
	all := time.Now().AddDate(100, 0, 0) // their times may be wrong
	return content.CollectPartials(all, false, func(digest.Digest, int64) {})
}

// dropManifests deletes a cache's manifests and indexes, which would count as the user's imports. Publishing one could
// then disclose a private layer that it lists.
func dropManifests(content *blobs.Store) error {
	return content.Walk(func(d digest.Digest, size int64) error {
		if size > image.MaxManifest || !isManifest(content.Path(d)) {
			return nil
		}
		return content.Delete(d)
	})
}

func isManifest(path string) bool {
	b, err := os.ReadFile(path)
	if err == nil {
		_, err = image.Parse("", b)
	}
	return err == nil
}
