package scenarios

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An image that only its registry has is downloaded once, however many clients request it.
func TestThirdPartyImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 80, Layers: []int64{3 << 20, 5000}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = -1 }).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		layer := fixture.LayerOfSize(t, l, 3<<20)
		if _, err := net.Node(0).Primary().Pulls.Open(t.Context(), pull.Blob{Name: name, Digest: layer}, pull.Options{Requester: access.As(access.Local)}); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("a layer that nobody pulled: %v", err)
		}
		var wg sync.WaitGroup
		for range 50 {
			wg.Go(func() {
				got, err := p.Try(name + ":1.0")
				if err != nil || got.Root.Digest != l.Root.Digest || !got.Stale.IsZero() {
					t.Errorf("pulled %v, %v", got, err)
					return
				}
				for d := range l.Blobs {
					c, err := p.Node.Primary().Pulls.Open(t.Context(), pull.Blob{Name: name, Digest: d}, pull.Options{Requester: access.As(access.Local)})
					if err != nil {
						t.Errorf("opening %s: %v", d, err)
						return
					}
					b, err := io.ReadAll(c)
					_ = c.Close()
					if err != nil || digest.FromBytes(b) != d {
						t.Errorf("read %d bytes of %s: %v", len(b), d, err)
					}
				}
			})
		}
		wg.Wait()
		for d, size := range l.Blobs {
			if d == l.Root.Digest {
				continue
			}
			if n := o.Count("GET", o.BlobPath(d)); n != 1 || o.BytesSent(d) != size {
				t.Errorf("%s was transferred %d times, %d of %d bytes", d, n, o.BytesSent(d), size)
			}
		}
		testnet.AwaitNil(t, "the list of pulls", func() error { // a client that comes late has a pull of its own
			all, err := p.Node.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{Limit: 50})
			if err != nil || slices.ContainsFunc(all, func(r api.PullRecord) bool {
				return r.State == api.PullDone && r.FromUpstream >= 3<<20 && r.FromPeers == 0 && strings.Contains(r.Why, "has released or shared it")
			}) {
				return err
			}
			return fmt.Errorf("it says %+v", all)
		})
		if s, err := net.Node(0).Primary().Status(t.Context()); err != nil || s.Images != 0 {
			t.Errorf("%d images are held that nobody signed (%v)", s.Images, err)
		}
		manifests := "/v2/org/app/manifests/" // registries count each that is read as a pull
		if n := o.Count("GET", manifests+"1.0") + o.Count("GET", manifests+l.Root.Digest.String()); n != 1 {
			t.Errorf("the manifest was read %d times", n)
		}

		// The registry is down: the node serves the cached image, and reports its age.
		net.Node(0).Restart()
		o.Server.Close()
		got := p.Pull(name + ":1.0")
		if got.Stale.IsZero() {
			t.Error("an answer of before is not marked as one")
		}
		p.WantAllBlobs(name, l)
		p.Pull(name + "@" + l.Root.Digest.String())
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return strings.Contains(r.Why, "does not answer") && r.FromDisk > 3<<20
		})
		if _, err := p.Try(name + ":other"); !errors.Is(err, api.ErrUpstream) {
			t.Errorf("a tag that was never asked for: %v", err)
		}
	})
}

// The layers of a named author's release are downloaded from peers, and not from the registry.
func TestThirdPartyLayersFromTheSwarm(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		const size = 6 << 20
		l := testnet.Image{Seed: 81, Layers: []int64{size, 4000}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		pub := net.Node(0).PublishLayout("app:1.0", l)
		net.Node(1).AwaitSearch("app", pub.Digest)
		fixture.SetAlias(t, net.Node(1), net.Node(0), "alice")
		p, name := fixture.NewPuller(t, net.Node(1)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		layer := fixture.LayerOfSize(t, l, size)
		if n := o.BytesSent(layer); n != 0 {
			t.Errorf("the registry sent %d bytes of a layer that a peer has", n)
		}
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool { return r.FromPeers == size })
		// Alice released it: it is held now, and given to others.
		testnet.Await(t, "the image to be held", func() bool {
			s, err := net.Node(1).Primary().Status(t.Context())
			return err == nil && s.Images == 1
		})
	})
}

// If a peer stops in the middle of a layer, only the remaining range is requested from the registry.
func TestRegistryGoesOnWhereTheSwarmStops(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size, dammed = 8 << 20, 4 << 20
		o := fixture.NewOrigin(t)
		b := newBetween(t, testnet.Image{Seed: 82, Layers: []int64{size}})
		o.Push(b.layout, "1.0")
		dam := testnet.NewDam(dammed)
		t.Cleanup(dam.Open)
		for ih, torrent := range b.publisher.Torrents("me/app:1.0") {
			torrent.Files = dam.Before(torrent.Files)
			b.hostile.Share(ih, torrent)
		}
		// With the default head start, the registry would replace the peer as too slow before it counts as stalled.
		b.Configure(func(_ int, cfg *node.Config) { cfg.Pull.SwarmBudget = 20 * time.Second })
		b.victim.Restart()
		fixture.SetAlias(t, b.victim, b.publisher, "alice")
		b.Cut(b.publisher, b.victim)
		b.hostile.Connect(b.victim)
		p, name := fixture.NewPuller(t, b.victim), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, b.layout)
		sent := o.BytesSent(fixture.LayerOfSize(t, b.layout, size))
		if sent == 0 || sent >= size {
			t.Errorf("the registry sent %d of %d bytes", sent, size)
		}
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return r.FromPeers > 0 && r.FromUpstream >= sent && strings.Contains(r.Why, "stalled after")
		})
	})
}

// If a registry aborts a download, the node requests the remaining range.
func TestRegistryBreaksOff(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 3 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 83, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		o.Set(func() { o.Cut[o.BlobPath(layer)] = 1 << 20 })
		net := testnet.New(t, 1).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		if n := o.Count("GET", o.BlobPath(layer)); n != 2 {
			t.Errorf("the layer was asked for %d times: %q", n, o.Ranges)
		}
		if n := o.BytesSent(layer); n >= size+size/2 {
			t.Errorf("%d bytes were sent of %d", n, size)
		}
	})
}

// If a registry sends data that does not match its digest, no client receives all of it and nothing is stored.
func TestRegistryGivesWrongBytes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 1 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 84, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		evil := bytes.Repeat([]byte("evil"), size/4)
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
				if r.URL.Path != o.BlobPath(layer) {
					return false
				}
				http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(evil))
				return true
			}
		})
		net := testnet.New(t, 1).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		n, err := io.Copy(io.Discard, p.Open(name, layer))
		if !errors.Is(err, api.ErrUpstream) && n >= size || err == nil {
			t.Errorf("read %d wrong bytes: %v", n, err)
		}
		testnet.WholeBlobs(t, net.Node(0).Home())
		if p.Has(layer) {
			t.Error("wrong bytes are kept")
		}
		o.Set(func() { o.Intercept = nil })
		testnet.AwaitNil(t, "the right bytes", func() error {
			c, err := p.Node.Primary().Pulls.Open(t.Context(), pull.Blob{Name: name, Digest: layer}, pull.Options{Requester: access.As(access.Local)})
			if err != nil {
				return err
			}
			defer c.Close()
			_, err = io.Copy(io.Discard, c)
			return err
		})
		p.WantAllBlobs(name, l)
	})
}

// If a peer forges a torrent for a layer, no client sees any of its data.
func TestPeerMakesUpATorrentOfALayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 2 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 85, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		net := testnet.New(t, 1).Start()
		hostile := net.Hostile()
		offer := testnet.NewOffer(t, l, "trojan:1.0", func(_ digest.Digest, b []byte) []byte {
			return bytes.Repeat([]byte("evil"), len(b)/4+1)[:len(b)]
		})
		offer.Serve(hostile)
		for _, b := range offer.Map.Blobs {
			if b.Digest == layer {
				hostile.Answer(peers.OpLayer, func([]byte) ([]byte, error) {
					return fmt.Appendf(nil, `{"infohash":%q,"size":%d}`, b.Infohash, b.Size), nil
				})
			}
		}
		// Peers elsewhere are asked only for what a named author has released.
		author := testnet.NewAuthor(t)
		history := author.History()
		history.Serve(hostile, history.Release(offer.Release))
		hostile.Connect(net.Node(0))
		testnet.AwaitNil(t, "the release to be known", func() error {
			known, err := net.Node(0).Primary().Catalog.IsReleased(t.Context(), string(author.ID)+"/trojan:1.0")
			if err == nil && !known {
				err = errors.New("it is not")
			}
			return err
		})
		alias := api.Alias{Name: "alice", Author: string(author.ID)}
		if err := net.Node(0).Primary().Actions.People.SetAlias(t.Context(), alias); err != nil {
			t.Fatal(err)
		}
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		if hostile.Asked("stream") == 0 {
			t.Error("the peer was not asked")
		}
		net.Node(0).AwaitReason(hostile.ID(), "wrong piece")
	})
}

// The node backs off from a registry that rate-limits it, and serves cached responses.
func TestRateLimitedRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 86, Layers: []int64{1000}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = -1 }).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("Retry-After", "3600")
				w.WriteHeader(http.StatusTooManyRequests)
				return true
			}
		})
		for range 5 {
			if got := p.Pull(name + ":1.0"); got.Stale.IsZero() {
				t.Error("an answer of before is not marked as one")
			}
		}
		if n := o.Count("HEAD", "/v2/org/app/manifests/1.0"); n != 1 {
			t.Errorf("it was asked %d times although it forbade it", n)
		}
	})
}

// If a registry serves the manifest but fails on the layers, the node searches for peers again, for longer.
func TestSwarmGoesOnWhereTheRegistryFails(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 2 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 87, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
				if r.URL.Path == o.BlobPath(layer) {
					w.WriteHeader(http.StatusInternalServerError)
				}
				return r.URL.Path == o.BlobPath(layer)
			}
		})
		net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
			cfg.Pull.SwarmBudget = 1 // the first search finds nobody
		}).Start().Connect().AwaitPeers(1)
		net.Node(0).PublishLayout("app:1.0", l)
		p, name := fixture.NewPuller(t, net.Node(1)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		if o.Count("GET", o.BlobPath(layer)) == 0 {
			t.Error("the registry was not asked")
		}
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return r.FromPeers == size && strings.Contains(r.Why, "the registry failed")
		})
	})
}

// Clients such as Docker can pull upstream images through the node's registry listener.
func TestThirdPartyImageThroughTheRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 88, Layers: []int64{300 << 10}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = -1 }).Start()
		base := "http://" + net.Node(0).Addresses().Registry + "/v2/" + o.Host + "/org/app"
		get := func(path, ranges string) (*http.Response, []byte) {
			t.Helper()
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			if ranges != "" {
				req.Header.Set("Range", ranges)
			}
			res, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			b, err := io.ReadAll(res.Body)
			if err != nil {
				t.Fatal(err)
			}
			return res, b
		}
		res, b := get("/manifests/1.0", "")
		if res.StatusCode != 200 || digest.FromBytes(b) != l.Root.Digest || res.Header.Get("Warning") != "" {
			t.Fatalf("%s %q %q", res.Status, res.Header.Get("Warning"), b)
		}
		layer := fixture.LayerOfSize(t, l, 300<<10)
		if res, b := get("/blobs/"+layer.String(), "bytes=1000-1999"); res.StatusCode != 206 || !bytes.Equal(b, o.Read(l, layer)[1000:2000]) {
			t.Errorf("a range of the layer: %s, %d bytes", res.Status, len(b))
		}
		if res, b := get("/blobs/"+layer.String(), ""); res.StatusCode != 200 || digest.FromBytes(b) != layer {
			t.Errorf("the layer: %s, %d bytes", res.Status, len(b))
		}
		if res, b := get("/manifests/2.0", ""); res.StatusCode != 404 {
			t.Errorf("a tag that is not there: %s %s", res.Status, b)
		}
		o.Server.Close()
		if res, b := get("/manifests/1.0", ""); res.StatusCode != 200 || digest.FromBytes(b) != l.Root.Digest || !strings.Contains(res.Header.Get("Warning"), "does not answer") {
			t.Errorf("with the registry gone: %s %q", res.Status, res.Header.Get("Warning"))
		}
		if res, b := get("/manifests/3.0", ""); res.StatusCode != 502 {
			t.Errorf("an unknown tag with the registry gone: %s %s", res.Status, b)
		}
	})
}
