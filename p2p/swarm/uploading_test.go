package swarm

import (
	"sync"
	"testing"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func TestUploadsAreReported(t *testing.T) {
	t.Parallel()
	var seen sync.Map
	tn, b := newTown(t), newBlob(t, 1, 2*nodeChunk)
	holder := tn.node("holder", func(cfg *Config) {
		cfg.Listen, cfg.Uploading = "127.0.0.1:0", func(peer string, ih metainfo.Infohash) { seen.Store(peer, ih) }
	})
	holder.shelf.put(b.info, b.source())
	overTCP := b.job(t)
	overTCP.Addrs = []string{holder.Addr()}
	for name, job := range map[string]swarmdefs.Job{"node": b.job(t, "holder"), "client": overTCP} {
		if _, err := tn.node(name).Fetch(t.Context(), job); err != nil {
			t.Fatal(err)
		}
	}
	for _, peer := range []string{"node", ""} {
		if ih, _ := seen.Load(peer); ih != b.ih {
			t.Errorf("the upload to %q was reported as %v", peer, ih)
		}
	}
}
