package publish

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// startIndexing builds, in the background, the [documents.Indexes] document that lets img's layers be mounted before
// they are downloaded. The returned function waits for the encoded document, which is nil if the image gets none.
func (p *Publisher) startIndexing(
	ctx context.Context, img *image.Image,
) (document func(report func(api.Progress)) []byte) {
	ready := make(chan []byte, 1)
	go func() {
		defer close(ready)
		all := documents.Indexes{
			Layers: map[digest.Digest]digest.Digest{},
			Tars:   map[digest.Digest]documents.SignedTar{},
		}
		var size int64
		var mu sync.Mutex
		var g errgroup.Group
		g.SetLimit(runtime.GOMAXPROCS(0))
		for _, b := range img.Blobs {
			if b.Role != image.RoleLayer || b.Digest.Algorithm() != digest.SHA256 || img.Size() < documents.MinIndexedSize {
				continue
			}
			g.Go(func() error {
				index, tar, err := p.indexLayer(ctx, b.Digest)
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
		if b := peers.Encode(all); size >= documents.MinIndexedSize && len(b) <= documents.MaxSize {
			ready <- b
		}
	}()
	return func(report func(api.Progress)) []byte {
		select {
		case b := <-ready:
			return b
		case <-time.After(time.Second):
			report(api.Progress{Step: "index", Item: "the files of its layers"})
			return <-ready
		}
	}
}

// indexLayer builds the file index of a layer. For a gzip layer, it also describes the uncompressed tar.
func (p *Publisher) indexLayer(
	ctx context.Context, layer digest.Digest,
) (index []byte, _ documents.SignedTar, err error) {
	if format, _, _ := p.deps.Tars.CompressionOf(layer); format != layerindex.Gzip { // IndexOf reports errors
		index, err = p.deps.Tars.IndexOf(ctx, layer)
		return index, documents.SignedTar{}, err
	}
	t, err := p.deps.Tars.TarOf(ctx, layer)
	if err == nil && len(t.Adopted) > 0 {
		// Discard a scan that came from another node. The author signs only what this node has scanned itself.
		p.deps.Tars.ForgetAdopted(layer)
		t, err = p.deps.Tars.TarOf(ctx, layer)
	}
	if err != nil {
		return nil, documents.SignedTar{}, err
	}
	return t.Index, documents.SignedTar{Digest: t.Digest, Size: t.Size, Infohash: metainfo.InfohashOf(t.Info).String()}, nil
}
