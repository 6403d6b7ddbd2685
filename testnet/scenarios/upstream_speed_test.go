package scenarios

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A slow author who released a registry's image does not hold up its pull, and the site still takes one copy.
func TestSlowAuthor(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 12 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 95, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		o.Throttle(8 << 20)
		nodes := onOneLAN(testnet.New(t, 4).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.Site.Off, cfg.UploadLimit = true, 500_000
			}
		}))
		pub, name := nodes.Node(0).PublishLayout("app:1.0", l), o.Host+"/org/app"
		var pullers []fixture.Puller
		for _, n := range nodes.Nodes()[1:] {
			n.AwaitSearch("app", pub.Digest)
			fixture.SetAlias(t, n, nodes.Node(0), "alice")
			p := fixture.NewPuller(t, n)
			p.Pull(name + ":1.0")
			pullers = append(pullers, p)
		}
		var wg sync.WaitGroup
		for _, p := range pullers {
			wg.Go(func() { p.WantAllBlobs(name, l) })
		}
		wg.Wait()
		if n := o.BytesSent(fixture.LargestBlob(l)); n < size/2 || n > size {
			t.Errorf("the registry sent %d bytes of a layer of %d", n, size)
		}
		testnet.Await(t, "the node that downloaded to say why", func() bool {
			return slices.ContainsFunc(pullers, func(p fixture.Puller) bool {
				return strings.Contains(p.Record(name+":1.0").Why, "peers were too slow")
			})
		})
	})
}

// A neighbour that was dropped for being slow is asked again when the registry cannot deliver.
func TestSlowNeighbourIsTheLastResort(t *testing.T) {
	t.Parallel()
	faults := map[string]http.Handler{"fails": testnet.Status(http.StatusBadGateway), "hangs": testnet.Silence}
	for fault, handler := range faults {
		t.Run(fault, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				const size = 4 << 20
				o := fixture.NewOrigin(t)
				l := testnet.Image{Seed: 96, Layers: []int64{size}}.Lay(t)
				o.Push(l, "1.0")
				nodes := onOneLAN(testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { cfg.UploadLimit = 800_000 }))
				name, layer := o.Host+"/org/app", o.BlobPath(fixture.LargestBlob(l))
				holder, p := fixture.NewPuller(t, nodes.Node(0)), fixture.NewPuller(t, nodes.Node(1))
				holder.Pull(name + ":1.0")
				holder.WantAllBlobs(name, l)
				var requests atomic.Int64
				o.Set(func() { // the registry wins the comparison, but does not send the rest
					o.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
						var from, to int
						_, _ = fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &from, &to)
						isRest := r.URL.Path == layer && to-from > 100_000 && requests.Add(1) > 1
						if isRest {
							handler.ServeHTTP(w, r)
						}
						return isRest
					}
				})
				p.Pull(name + ":1.0")
				p.WantAllBlobs(name, l)
				p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
					return strings.Contains(r.Why, "the registry failed")
				})
			})
		})
	}
}
