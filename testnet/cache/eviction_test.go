package cache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const cachedSize = 200_000

// cacheOf makes space for n layers of cachedSize, and lets images go a second after their use.
func cacheOf(n int64) world.Setting {
	return func(cfg *node.Config) { cfg.Storage.Quota, cfg.Storage.Settle = n*cachedSize+cachedSize/2, time.Second }
}

// pullAndSettle pulls img, and waits until it may be evicted.
func pullAndSettle(m *world.Member, img *world.Image) *world.Image {
	m.Pull(img.Name).WantImage(img)
	time.Sleep(2 * time.Second)
	return img
}

// pullBuilds pulls n new images, each of which m must cache.
func pullBuilds(t *sim.T, w *world.World, m *world.Member, n int) {
	t.Helper()
	for i := range n {
		wantCached(t, m, pullAndSettle(m, w.Registry.Push(fmt.Sprint("org/build:", i), cachedSize)), true)
	}
}

func wantCached(t *sim.T, m *world.Member, img *world.Image, want bool) {
	t.Helper()
	if got := m.Has(img); got != want {
		t.Errorf("%s is cached: %v, want %v", img.Name, got, want)
	}
}

func TestEvictionCountsPullsByDigest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, prod := w.Site(1, cacheOf(3))[0], w.Registry.Push("org/prod:1", cachedSize)
		for range 5 {
			m.Pull(prod.ByDigest()).WantImage(prod)
			pullBuilds(t, w, m, 2)
			wantCached(t, m, prod, true)
		}
	})
}

func TestEvictionAfterCrash(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, cacheOf(2))[0]
		time.Sleep(5 * time.Minute)
		m.Kill()
		m.Start()
		pullBuilds(t, w, m, 4)
	})
}

func TestEvictionWhileFetchWaits(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, cacheOf(2))
		app := site[1].Publish("app:1", 1000)
		site[1].Stop()
		if _, err := site[0].API().AskFetch(t.Context(), api.FetchAsked{Target: app.Name}); err != nil {
			t.Fatal(err)
		}
		pullBuilds(t, w, site[0], 4)
	})
}

func TestEvictionWithSharedBaseLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, cacheOf(4))
		build := func(name string) *world.Image {
			own := append(make([]byte, cachedSize), name...)
			return w.Registry.PushImage(name, testnet.Image{Blobs: []testnet.Blob{
				{MediaType: ocispec.MediaTypeImageLayer, Data: make([]byte, cachedSize)},
				{MediaType: ocispec.MediaTypeImageLayer, Data: own},
			}})
		}
		var all []*world.Image
		for i := range 3 {
			all = append(all, pullAndSettle(site[0], build(fmt.Sprint("org/app:", i))))
		}
		pullAndSettle(site[1], all[0]) // a use of this build only
		all = append(all, pullAndSettle(site[0], build("org/app:new")))
		for i, img := range all {
			wantCached(t, site[0], img, i != 1)
		}
	})
}

func TestEvictionSparesOldBuilds(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		prod := pullAndSettle(m, w.Registry.Push("org/app:prod", 100))
		for i := range 66 {
			pullAndSettle(m, w.Registry.Push(fmt.Sprint("org/app:", i), 100))
		}
		if _, err := m.API().Collect(t.Context(), api.CollectRequest{Grace: new(time.Duration)}, nil); err != nil {
			t.Fatal(err)
		}
		m.Restart()
		w.Registry.Fail(503)
		m.Pull(prod.ByDigest()).WantImage(prod)
		m.Pull(prod.Name).WantImage(prod)
	})
}

// The client is slow, and the node has the only copy.
func TestEvictionSparesRunningPull(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, client := w.Site(1, cacheOf(100), world.Serve)[0], w.Machine()
		old := pullAndSettle(m, w.Registry.Push("org/old:1", cachedSize))
		app := pullAndSettle(m, w.Registry.Push("org/app:1", slices.Repeat([]int64{cachedSize}, 10)...))
		w.Registry.Fail(503)
		client.LimitLink(cachedSize / 4)
		pull := client.Skopeo().Through(m).StartPull(app.ByDigest())
		time.Sleep(10 * time.Second)
		if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64)}, nil); err != nil {
			t.Fatal(err)
		}
		wantCached(t, m, old, false)
		pull.WantImage(app)
	})
}

func TestEvictionSparesLongDownload(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, cacheOf(11))[0]
		app := w.Registry.Push("org/app:1", slices.Repeat([]int64{cachedSize}, 10)...)
		w.Registry.Throttle(cachedSize / 80)
		pull := m.Skopeo().StartPull(app.Name)
		time.Sleep(65 * time.Second)
		if _, err := m.API().Collect(t.Context(), api.CollectRequest{To: new(int64)}, nil); err != nil {
			t.Fatal(err)
		}
		if _, err := m.API().Remove(t.Context(), api.RemoveRequest{Image: app.Name}); !errors.Is(err, api.ErrInUse) {
			t.Errorf("removing the image: %v, want %v", err, api.ErrInUse)
		}
		pull.WantImage(app)
		wantCached(t, m, app, true)
	})
}

// A slow import keeps its own files, and no others.
func TestEvictionDuringImport(t *testing.T) {
	for name, run := range map[string]func(ctx context.Context, c *api.Client, source string) error{
		"publish": func(ctx context.Context, c *api.Client, source string) error {
			_, err := c.Publish(ctx, api.PublishRequest{Source: source, As: "me/app:1"}, nil)
			return err
		},
		"diff": func(ctx context.Context, c *api.Client, source string) error {
			_, err := c.Diff(ctx, api.DiffRequest{From: source, To: source, Insecure: true}, nil)
			return err
		},
		"rebuild": func(ctx context.Context, c *api.Client, source string) error {
			req := api.RebuildRequest{Target: source, Insecure: true, Source: "https://example.com/a", Revision: "v1"}
			_, err := c.Rebuild(ctx, req, nil)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				slow := w.AddRegistry("slow.example.com", "203.0.113.2")
				m, app := w.Site(1, cacheOf(3))[0], slow.Push("org/app:1", 1000, cachedSize)
				slow.Throttle(cachedSize / 60)
				done := make(chan error, 1)
				go func() { done <- run(t.Context(), m.API(), "docker://"+app.Name) }()
				if pullBuilds(t, w, m, 10); len(done) > 0 {
					t.Error("the import ended too early")
				}
				if err := <-done; err != nil {
					t.Error(err)
				}
				wantCached(t, m, app, true)
			})
		})
	}
}
