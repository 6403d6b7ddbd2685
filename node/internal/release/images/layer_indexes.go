package images

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/early/layerindex"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// MinIndexedSize is the minimum size, in bytes, of an image that is published with file indexes, which let containers
// start during the download. A smaller image downloads as quickly as it could be mounted, and is not worth a log
// entry.
const MinIndexedSize = 32 << 20

// Indexes is the signed document that lets nodes mount an image's layers before downloading them:
//
//	{"layers":{"sha256:LAYER":"sha256:INDEX",…},"tars":{"sha256:LAYER":{"digest":…,"size":…,"infohash":…},…}}
//
// It maps each layer to the digest of its file index (package layerindex), and each gzip layer to its uncompressed
// tar. Both are computed from the layer, so any node that has the layer can serve them. Layers that cannot be mounted
// are omitted. Fields may be added.
type Indexes struct {
	Layers map[digest.Digest]digest.Digest `json:"layers"`
	Tars   map[digest.Digest]SignedTar     `json:"tars,omitempty"`
}

// SignedTar describes the uncompressed tar of a gzip layer, as signed by the image's author.
type SignedTar struct {
	Digest   digest.Digest `json:"digest"`
	Size     int64         `json:"size"`
	Infohash string        `json:"infohash"` // infohash of the tar's layer torrent
}

// DecodeIndexes parses and validates an [Indexes] document.
func DecodeIndexes(b []byte) (all Indexes, err error) {
	err = json.Unmarshal(b, &all)
	for layer, index := range all.Layers {
		if err == nil {
			err = errors.Join(image.CheckDigest(layer), image.CheckDigest(index))
		}
	}
	for _, t := range all.Tars {
		if err == nil && (image.CheckDigest(t.Digest) != nil || t.Size <= 0) {
			err = errors.New("a tar lacks its digest or its size")
		}
	}
	if err != nil {
		return Indexes{}, fmt.Errorf("%w: the list of indexes: %w", errdefs.ErrMalformed, err)
	}
	return all, nil
}

// IndexOf builds the file index of a local, uncompressed layer.
func (s *Seeder) IndexOf(ctx context.Context, layer digest.Digest) ([]byte, error) {
	f, err := s.OpenLayer(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return layerindex.Build(ctx, f, info.Size())
}

// indexLayer builds the file index of a layer. For a gzip layer, it also describes the uncompressed tar.
func (s *Seeder) indexLayer(ctx context.Context, layer digest.Digest) (index []byte, _ SignedTar, err error) {
	if format, _, _ := s.CompressionOf(layer); format != layerindex.Gzip { // IndexOf reports errors
		index, err = s.IndexOf(ctx, layer)
		return index, SignedTar{}, err
	}
	s.ForgetAdopted(layer) // its streams must be counted
	t, err := s.TarOf(ctx, layer)
	if err != nil {
		return nil, SignedTar{}, err
	}
	if t.SeveralStreams { // earlier releases cannot serve its pieces
		return nil, SignedTar{}, fmt.Errorf("%w: it has several gzip streams", layerindex.ErrUnmountable)
	}
	return t.Index, SignedTar{t.Digest, t.Size, metainfo.InfohashOf(t.Info).String()}, nil
}

// startIndexing builds, in the background, the [Indexes] document that lets img's layers be mounted before they are
// downloaded. The returned function waits for the encoded document, which is nil if the image gets none.
func (p *Publisher) startIndexing(
	ctx context.Context, img *image.Image,
) (document func(report func(transfers.Progress)) []byte) {
	ready := make(chan []byte, 1)
	go func() {
		defer close(ready)
		all, size := Indexes{map[digest.Digest]digest.Digest{}, map[digest.Digest]SignedTar{}}, int64(0)
		var mu sync.Mutex
		var g errgroup.Group
		g.SetLimit(runtime.GOMAXPROCS(0))
		for _, b := range img.Blobs {
			if b.Role != image.RoleLayer || b.Digest.Algorithm() != digest.SHA256 || img.Size() < MinIndexedSize {
				continue
			}
			g.Go(func() error {
				index, tar, err := p.deps.Seeder.indexLayer(ctx, b.Digest)
				if err != nil {
					p.log.Debug("a layer gets no index", "digest", b.Digest, "err", err)
					return nil
				}
				mu.Lock()
				defer mu.Unlock()
				if all.Layers[b.Digest], size = digest.FromBytes(index), size+b.Size; tar.Size > 0 {
					all.Tars[b.Digest] = tar
				}
				return nil
			})
		}
		_ = g.Wait() // the goroutines return no errors
		if b := peers.Encode(all); size >= MinIndexedSize && len(b) <= MaxDocument {
			ready <- b
		}
	}()
	return func(report func(transfers.Progress)) []byte {
		select {
		case b := <-ready:
			return b
		case <-time.After(time.Second):
			report(transfers.Progress{Step: "index", Item: "the files of its layers"})
			return <-ready
		}
	}
}

// Previewed is a release whose manifests a registry client has recently read.
type Previewed struct {
	Author  ledger.AuthorID
	Release *ledger.Release
	Blobs   []image.TorrentBlob
	Holders []peer.ID // peers known to have the image
}

// Previewed returns the release in the repository name (AUTHOR-ID/REPO) that contains manifest. It considers stored
// images, and images whose manifests a registry client has recently read.
func (f *Fetcher) Previewed(ctx context.Context, name string, manifest digest.Digest) (Previewed, bool) {
	if s, ok := f.previews.find(name, manifest); ok {
		_, c := s.release()
		isWithheld := func(b image.TorrentBlob) bool { return f.deps.Seeder.isWithheld(ctx, s.gate, self, b.Digest) }
		ok = c.Share == nil && !slices.ContainsFunc(s.torrents.Blobs, isWithheld)
		return Previewed{c.Author, c.Release, s.torrents.Blobs, c.holders}, ok
	}
	for _, ih := range f.deps.Seeder.Inventory.WithBlob(manifest) {
		hold, ok := f.deps.Seeder.Inventory.Get(ih)
		places, err := f.deps.Store.ReleasesOf(ih.String())
		if !ok || err != nil {
			continue
		}
		for _, at := range places {
			e, revoked, err := f.deps.Catalog.EntryAt(store.EntryAt(at))
			if err == nil && revoked == "" && e.Release != nil && string(at.Author)+"/"+e.Release.Repo == name {
				return Previewed{Author: at.Author, Release: e.Release, Blobs: hold.Map.Blobs}, ctx.Err() == nil
			}
		}
	}
	return Previewed{}, false
}

// MountedKey is the key prefix, in store.Storage, for the layers that podman mounts from this node:
//
//	mounted/sha256:LAYER/ID -> a record of package lazypull
const MountedKey = "mounted/"

// HeldKey and a digest mark a layer that is no longer mounted, but that running containers still read.
const HeldKey = "loop-held/"

// MountedBlobs lists the blobs that podman's mounted layers need. They stay on disk even if their images are removed.
func (s *Seeder) MountedBlobs() (all []digest.Digest, err error) {
	err = s.deps.Store.Storage().View(func(tx kv.Txn) error {
		for d := range kv.Keys(tx, HeldKey, "") {
			all = append(all, digest.Digest(d))
		}
		for key, b := range tx.Each(MountedKey, "") {
			all = append(all, digest.Digest(path.Dir(key)))
			var l struct{ Index, Info, Chain, Packed digest.Digest }
			_ = json.Unmarshal(b, &l) // package lazypull reports damaged records
			if l.Info != "" {
				all = append(all, l.Index, l.Info)
			}
			if l.Packed != "" && (l.Info != "" || l.Chain != "") { // yet to be unpacked, or given to containerd
				all = append(all, l.Packed)
			}
		}
		return tx.Err()
	})
	return all, err
}
