package seed

import (
	"fmt"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Removing an image from the inventory removes its blobs, except for the ones that other images have.
func TestInventoryRemove(t *testing.T) {
	t.Parallel()
	h := NewInventory()
	hash := func(i int) string { return fmt.Sprintf("%040x", i) }
	shared := image.TorrentBlob{Digest: digest.FromString("shared"), Size: 1, Infohash: hash(100)}
	made := func(i int) (metainfo.Infohash, *LocalImage, image.TorrentBlob) {
		ih, err := metainfo.ParseInfohash(hash(i))
		if err != nil {
			t.Fatal(err)
		}
		own := image.TorrentBlob{Digest: digest.FromString(fmt.Sprint("own ", i)), Size: 1, Infohash: hash(100 + i)}
		rec := store.Held{Infohash: hash(i), Map: digest.FromString(fmt.Sprint("map ", i)), Added: time.Unix(int64(i), 0)}
		return ih, &LocalImage{Record: rec, Map: image.TorrentMap{Blobs: []image.TorrentBlob{shared, own}}}, own
	}
	ih1, one, own1 := made(1)
	ih2, two, _ := made(2)
	h.Add(ih1, one)
	h.Add(ih2, two)
	h.Use(ih2, time.Unix(50, 0))
	if _, ok := h.RemoveIdle(ih2, time.Unix(50, 0)); ok {
		t.Error("what was used just then is idle")
	}
	if _, ok := h.RemoveIdle(ih1, time.Unix(50, 0)); !ok {
		t.Fatal("what came long ago is not idle")
	}
	layer := func(s string) bool {
		ih, err := metainfo.ParseInfohash(s)
		if err != nil {
			t.Fatal(err)
		}
		_, ok := h.LayerBlob(ih)
		return ok
	}
	if len(h.WithBlob(own1.Digest)) != 0 || len(h.WithBlob(one.Record.Map)) != 0 || layer(own1.Infohash) {
		t.Error("what only the first had is covered")
	}
	if got := h.WithBlob(shared.Digest); len(got) != 1 || got[0] != ih2 || !layer(shared.Infohash) {
		t.Errorf("what both had is covered by %v", got)
	}
	h.Remove(ih2)
	h.Remove(ih2)
	if len(h.ByBlob)+len(h.Layer)+len(h.Images)+len(h.Used) != 0 {
		t.Errorf("left: %v, %v, %v, %v", h.ByBlob, h.Layer, h.Images, h.Used)
	}
}
