package seed

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A layer torrent that an older version stored without hash states is recomputed once.
func TestEarlierTorrents(t *testing.T) {
	t.Parallel()
	d := authortest.OpenStores(t)
	x := &Content{deps: ContentDeps{Store: d.Store, Blobs: d.Blobs}, overflow: newOverflow(0)}
	data := []byte("a layer")
	layer := digest.FromBytes(data)
	if err := d.Blobs.Put(t.Context(), layer, int64(len(data)), bytes.NewReader(data)); err != nil {
		t.Fatal(err)
	}
	sum := sha1.Sum(data)
	old := fmt.Appendf(nil, "d6:lengthi%de4:name64:%s12:piece lengthi262144e6:pieces20:%se", len(data), layer.Encoded(), sum[:])
	earlier := store.Torrent{Infohash: metainfo.InfohashOf(old).String(), Kind: store.LayerTorrent, Digest: layer, Size: int64(len(data)), Info: old}
	if err := d.Store.PutTorrent(earlier); err != nil {
		t.Fatal(err)
	}
	ih, err := x.layerTorrent(t.Context(), layer, int64(len(data)))
	if err != nil || ih == earlier.Infohash {
		t.Fatalf("the torrent is %s, as before: %v, %v", ih, ih == earlier.Infohash, err)
	}
	if now, err := x.KnownLayer(layer); err != nil || now.Infohash != ih {
		t.Errorf("known is %s, not %s, %v", now.Infohash, ih, err)
	}
}
