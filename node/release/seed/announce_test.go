package seed

import (
	"bytes"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

type recordingDHT struct {
	peers.Network
	keys [][]byte
}

func (d *recordingDHT) ProvideAll(keys ...[]byte) error {
	d.keys = append(d.keys, keys...)
	return nil
}

// A fetch of one platform is announced, and an image that was removed in the meantime is not.
func TestAnnounceLoop(t *testing.T) {
	t.Parallel()
	s := newTestSeeder(t, authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{}))
	dht := &recordingDHT{}
	s.Seeder.deps.Net = dht
	partial, removed := metainfo.Infohash{1}, metainfo.Infohash{2}
	local := subsetOf(store.Held{Infohash: partial.String()}, image.TorrentMap{}, nil, nil)
	s.Inventory.Add(partial, local)
	synctest.Test(t, func(t *testing.T) {
		s.announceQueue = make(chan *LocalImage)
		go s.announceLoop(t.Context())
		s.announceQueue <- local
		s.announceQueue <- &LocalImage{Record: store.Held{Infohash: removed.String()}}
	})
	if want := [][]byte{peers.InfohashKey(partial)}; !slices.EqualFunc(dht.keys, want, bytes.Equal) {
		t.Errorf("announced %q, want %q", dht.keys, want)
	}
}
