package site

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	mrand "math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

var rolloutMembers = flag.Int("members", 10, "size of the site in TestSimulatedRollout")

const (
	rolloutBlobs       = 6 // five layers and a config
	rolloutBlobSize    = 16 << 10
	rolloutParallelism = 3 // as in Docker and containerd
	rolloutSpread      = 100 * time.Millisecond
	// The registry sends a chunk at a time, and needs about two seconds for a blob.
	registryChunk, registryChunkTime = rolloutBlobSize / 4, 500 * time.Millisecond
)

// TestSimulatedRollout has members join one by one, discover each other, and pull an image together. testnet/bench
// runs it with a thousand members and reads the "figures" attributes. It is a test because it needs the fake clock.
func TestSimulatedRollout(t *testing.T) {
	t.Parallel()
	hang := func(h *simHost) { h.hang() }
	for _, tt := range []struct {
		name  string
		zones int
		fault func(*simHost) // hits the trackers when half of the members have begun
	}{
		{name: "healthy"},
		{name: "zones", zones: 3},
		{name: "crash", fault: (*simHost).crash},
		{name: "hang", fault: hang},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var figures map[string]float64
			synctest.Test(t, func(t *testing.T) {
				r := newRollout(t, *rolloutMembers, tt.zones)
				if tt.fault != nil {
					time.AfterFunc(rolloutSpread/2, func() { r.failTrackers(tt.fault) })
				}
				figures = r.run(t)
			})
			if tt.fault == nil && *rolloutMembers <= targetMembers && figures["copies"] != 1 {
				t.Errorf("the registry sent %.2f copies, want 1", figures["copies"])
			}
			b, err := json.Marshal(figures)
			if err != nil {
				t.Fatal(err)
			}
			t.Attr("figures", string(b))
		})
	}
}

// A rollout is a simulated site, and an image that none of its members has.
type rollout struct {
	net          *simNetwork
	blobs        [][]byte
	fromRegistry atomic.Int64 // bytes
}

func newRollout(t *testing.T, members, zones int) *rollout {
	r := &rollout{net: &simNetwork{hosts: map[peer.ID]*simHost{}}}
	for range rolloutBlobs {
		b := make([]byte, rolloutBlobSize)
		rand.Read(b)
		r.blobs = append(r.blobs, b)
	}
	for i := range members {
		var cfg Config
		if zones > 0 {
			cfg.Zone = fmt.Sprint("zone-", i%zones)
		}
		r.addMember(t, peer.ID(fmt.Sprintf("\x00\x24%036d", i)), cfg) // as long as a real ID
	}
	for _, h := range r.net.hosts {
		go h.site.Run(h.ctx)
		go h.trimLoop()
		time.Sleep(200 * time.Millisecond)
	}
	time.Sleep(maxDiscoveryInterval)
	t.Cleanup(func() {
		for _, h := range r.net.hosts {
			h.crash()
		}
		time.Sleep(time.Minute) // for requests that are under way
	})
	return r
}

func (r *rollout) addMember(t *testing.T, id peer.ID, cfg Config) {
	store, err := blobs.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	h := &simHost{id: id, net: r.net, conns: map[peer.ID]*simConn{}}
	h.ctx, h.hang = context.WithCancel(t.Context())
	h.site, err = New(cfg, Deps{
		Net:         h,
		SiteNetwork: h,
		Blobs:       store,
		Layers:      contentstore.NewOverlay("", store, nil, nil),
		Transfers:   newTransfers(),
		Pulled:      &pulled.Index{},
		Ledger:      ledger.New(ledger.NewMem(), "test"),
	}, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	h.site.members.site, h.site.members.key = "test", siteKey{} // deriving a key is slow on purpose
	h.ops = h.site.Operations()
	r.net.hosts[id] = h
}

// failTrackers applies fault to all site-wide trackers of each blob, but to no more than a third of the members.
func (r *rollout) failTrackers(fault func(*simHost)) {
	ids := slices.Collect(maps.Keys(r.net.hosts))
	var trackers []peer.ID
	for _, b := range r.blobs {
		key := trackerKey(digest.FromBytes(b).String())
		trackers = append(trackers, peers.Rank(key.String(), ids)[:trackersPerKey]...)
	}
	for _, p := range trackers[:min(len(trackers), len(ids)/3)] {
		fault(r.net.hosts[p])
	}
}

// run pulls the image on all members. The requests that it reports include handshakes.
func (r *rollout) run(t *testing.T) map[string]float64 {
	start := time.Now()
	r.net.dials.Store(0)
	for _, h := range r.net.hosts {
		h.requests.Store(0)
	}
	var wg sync.WaitGroup
	for _, h := range r.net.hosts {
		wg.Go(func() {
			time.Sleep(mrand.N(rolloutSpread))
			var g errgroup.Group
			g.SetLimit(rolloutParallelism)
			for _, b := range r.blobs {
				g.Go(func() error { return r.pull(h, b) })
			}
			if err := g.Wait(); err != nil && h.ctx.Err() == nil {
				t.Errorf("%s: %v", h.id, err)
			}
		})
	}
	wg.Wait()
	var total, busiest int64
	for _, h := range r.net.hosts {
		total, busiest = total+h.requests.Load(), max(busiest, h.requests.Load())
	}
	return map[string]float64{
		"requests": float64(total) / float64(len(r.net.hosts)),
		"dials":    float64(r.net.dials.Load()) / float64(len(r.net.hosts)),
		"busiest":  float64(busiest),
		"copies":   float64(r.fromRegistry.Load()) / (rolloutBlobs * rolloutBlobSize),
		"seconds":  time.Since(start).Seconds(),
	}
}

// pull downloads a blob with the real scheduler.
func (r *rollout) pull(h *simHost, data []byte) error {
	return download(h.ctx, h.site, termsWith(nil), data, func(ctx context.Context, n int) int {
		if n = min(n, registryChunk); retry.Sleep(ctx, registryChunkTime) {
			r.fromRegistry.Add(int64(n))
		}
		return n
	})
}
