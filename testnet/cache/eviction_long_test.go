//go:build long

package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A node has two releases, and uploads the layer of the older one. Then it has to evict one.
func TestEvictionCountsUploads(t *testing.T) {
	for name, c := range map[string]struct {
		stranger bool
		idle     time.Duration
		stays    bool
	}{
		"neighbour":                  {false, time.Hour, true},
		"stranger and recent images": {true, 6 * 24 * time.Hour, false},
		"stranger and old images":    {true, 8 * 24 * time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(3, world.NoSecret, func(cfg *node.Config) { cfg.Site.Off = c.stranger })
				m, author, reader := site[0], site[1], site[2]
				older, newer := author.Publish("a:1", 1<<20), author.Publish("b:1", 1<<20)
				reader.Containerd().PullRange(older.Name, older.Root.Digest, 0, 1) // leaves only the layer to upload
				pullAndSettle(m, older)
				pullAndSettle(m, newer)
				for _, n := range site {
					n.Stop()
				}
				t.SetTimeout(c.idle + time.Hour)
				time.Sleep(c.idle)
				m.Start()
				reader.Start()
				pullAndSettle(reader, older)
				if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64(3 << 19))}, nil); err != nil {
					t.Fatal(err)
				}
				wantCached(t, m, older, c.stays)
				wantCached(t, m, newer, !c.stays)
			})
		})
	}
}
