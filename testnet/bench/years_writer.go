package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	commitInterval  = 24 * time.Hour / 50
	revokeInterval  = 101 // in commits; a prime, to reach every repository
	commitsPerBatch = 128 // they are written at once, to share the database's syncs
)

// A historyWriter stores commits in the data directory of a stopped keeper, as if jobs had published them.
type historyWriter struct {
	dir    string
	store  *store.Store
	ledger *ledger.Ledger
	author ledger.AuthorID
	key    ledger.Key
}

// write adds the commits from 1 to end-1, with dates that lead up to now. A real job must have published commit 0. That
// one is among the revoked, because its date is out of order.
func (w historyWriter) write(ctx context.Context, end int) error {
	now := time.Now().UTC().Truncate(time.Second)
	if err := w.checkFirstCommit(ctx, now); err != nil {
		return err
	}
	for first := 1; first < end; first += commitsPerBatch {
		batch := make([][]ledger.Draft, min(commitsPerBatch, end-first))
		var g errgroup.Group
		for i := range batch {
			g.Go(func() (err error) {
				batch[i], err = w.storeCommit(ctx, first+i, now.Add(time.Duration(first+i-end)*commitInterval))
				return err
			})
		}
		if err := g.Wait(); err != nil {
			return err
		}
		if _, err := w.ledger.AppendAll(ctx, w.author, slices.Concat(batch...)); err != nil {
			return err
		}
	}
	return nil
}

// checkFirstCommit returns an error unless the writer would have made the releases that the real job made.
func (w historyWriter) checkFirstCommit(ctx context.Context, now time.Time) error {
	drafts, err := w.storeCommit(ctx, 0, now)
	if err != nil {
		return err
	}
	generated, published := map[string]*ledger.Release{}, map[string]*ledger.Release{}
	for _, d := range drafts {
		r := d.Statement.(*ledger.Release)
		generated[r.Tag] = r
	}
	err = w.ledger.EntriesOf(ctx, w.author, 1, func(e *ledger.Entry) error {
		if e.Release == nil {
			return errors.New("the job has signed more than releases")
		}
		r := *e.Release
		r.Seq, r.Created = 0, now
		published[r.Tag] = &r
		return nil
	})
	if diff := cmp.Diff(published, generated); err == nil && diff != "" {
		return fmt.Errorf("the generated releases differ from a job's (-job +generated):\n%s", diff)
	}
	return err
}

// storeCommit stores the artifacts of commit n, and returns its entries. Some revoke the repository's previous image.
func (w historyWriter) storeCommit(ctx context.Context, n int, at time.Time) (drafts []ledger.Draft, _ error) {
	c, keys := newCommit(n), []ledger.Key{w.key}
	for _, a := range c.artifacts() {
		untagged, err := w.storeArtifact(ctx, a, at)
		if err != nil {
			return nil, err
		}
		for _, tag := range a.tags {
			r := untagged
			r.Repo, r.Tag = c.repo, tag
			drafts = append(drafts, ledger.Draft{Statement: &r, Keys: keys})
		}
	}
	if n%revokeInterval == yearsRepos {
		revoke := &ledger.Revoke{Digest: newCommit(n - yearsRepos).image.root.Digest, Reason: "broken build"}
		drafts = append(drafts, ledger.Draft{Statement: revoke, Keys: keys})
	}
	return drafts, nil
}

// storeArtifact stores the blobs and records of a, and returns its release without a name.
func (w historyWriter) storeArtifact(ctx context.Context, a artifact, at time.Time) (r ledger.Release, _ error) {
	img, err := image.Walk(ctx, a.root, func(_ context.Context, d image.Descriptor) ([]byte, error) {
		return a.blobs[d.Digest], nil
	})
	if err != nil {
		return r, err
	}
	m, err := w.storeTorrents(ctx, a, img)
	if err != nil {
		return r, err
	}
	torrents := a.add(image.MediaTypeTorrents, m.Encode())
	for d, blob := range a.blobs {
		if err := os.WriteFile(filepath.Join(w.dir, filepath.Join(image.BlobPath(d)...)), blob, 0o400); err != nil {
			return r, err
		}
	}
	r = ledger.Release{
		Image:    ledger.Descriptor{MediaType: a.root.MediaType, Digest: a.root.Digest, Size: a.root.Size},
		Size:     m.Size,
		Infohash: m.Infohash,
		Torrents: ledger.Descriptor{MediaType: torrents.MediaType, Digest: torrents.Digest, Size: torrents.Size},
		Layers:   img.Layers(),
		Created:  at,
	}
	for _, p := range img.Platforms {
		r.Platforms = append(r.Platforms, image.FormatPlatform(p))
	}
	return r.Fit(), errors.Join(
		w.store.PutHeld(store.Held{Infohash: m.Infohash, Root: a.root, Map: torrents.Digest, Size: m.Size, Added: at}),
		w.store.Storage().Update(func(tx kv.Txn) error {
			return tx.Set("used/"+a.root.Digest.String(), []byte(at.Format(time.RFC3339)))
		}),
	)
}

func (w historyWriter) storeTorrents(ctx context.Context, a artifact, img *image.Image) (image.TorrentMap, error) {
	put := func(kind store.TorrentKind, d digest.Digest, size int64, info []byte) error {
		infohash := metainfo.InfohashOf(info).String()
		return w.store.PutTorrent(store.Torrent{Infohash: infohash, Info: info, Digest: d, Kind: kind, Size: size})
	}
	var files []metainfo.Source
	infohashes := map[digest.Digest]string{}
	for _, f := range image.LayoutFiles(img) {
		if f.Digest != "" {
			f.Data = a.blobs[f.Digest]
			info, infohash, err := metainfo.BuildLayer(ctx, f.Digest.Encoded(), f.Size, bytes.NewReader(f.Data), nil)
			if err := errors.Join(err, put(store.LayerTorrent, f.Digest, f.Size, info)); err != nil {
				return image.TorrentMap{}, err
			}
			infohashes[f.Digest] = infohash.String()
		}
		files = append(files, metainfo.Source{Path: f.Path, Size: f.Size, Data: f.Data})
	}
	info, infohash, err := metainfo.BuildImage(ctx, image.LayoutName(a.root.Digest), files, nil)
	if err := errors.Join(err, put(store.ImageTorrent, a.root.Digest, image.LayoutSize(img), info)); err != nil {
		return image.TorrentMap{}, err
	}
	return image.NewTorrentMap(img, infohash.String(), infohashes)
}
