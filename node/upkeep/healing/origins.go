package healing

import (
	"errors"
	"os"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
)

// The database has the origins of files, which say who may read them. A layer without an origin needs a proof. Two
// other kinds of files would get the benefit of the doubt, so they are deleted.

// dropPartials deletes all partial downloads, which would count as an earlier version's.
func dropPartials(content *blobs.Store) error {
	all := time.Now().AddDate(100, 0, 0) // their times may be wrong
	return content.CollectPartials(all, false, func(digest.Digest, int64) {})
}

// sortDocuments finds the stored torrent maps. A pure cache deletes the manifests that have no origin and belong to no
// release. They would count as the user's imports, and publishing one could disclose a private layer that it lists.
func (m *Mender) sortDocuments() error {
	if !m.mayLack(recordkind.Upstream, recordkind.Ledger, recordkind.LocalImage, recordkind.TorrentInfo,
		recordkind.Torrents, recordkind.PlatformSubset, recordkind.Notice) {
		return nil
	}
	m.torrentMaps = map[digest.Digest]image.TorrentMap{}
	var manifests []digest.Digest
	isReleased := map[digest.Digest]bool{}
	err := m.deps.Blobs.Walk(func(d digest.Digest, size int64) error {
		if size > image.MaxManifest {
			return nil
		}
		b, _ := os.ReadFile(m.deps.Blobs.Path(d)) // nobody else can read it either
		if t, err := image.ParseTorrentMap(b); err == nil {
			m.torrentMaps[d] = t
			for _, blob := range t.Blobs {
				isReleased[blob.Digest] = true
			}
		} else if _, err := image.Parse("", b); err == nil {
			manifests = append(manifests, d)
		}
		return nil
	})
	if err != nil || !m.lost.IsPureCache || m.lost.Stage != loss.Found {
		return err
	}
	unclaimed, err := m.dir.Unclaimed()
	if err != nil {
		return err
	}
	return m.deps.Store.Upstream().View(func(tx kv.Txn) (errs error) {
		for _, d := range manifests {
			if _, err := tx.Get(originsKey + d.String()); errors.Is(err, kv.ErrNotFound) && !isReleased[d] && !unclaimed[d] {
				errs = errors.Join(errs, m.deps.Blobs.Delete(d))
			}
		}
		return errs
	})
}
