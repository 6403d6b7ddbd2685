package access

import (
	"errors"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// An oldCache is a node whose earlier version has marked a public and a private image as public.
type oldCache struct {
	t               *sim.T
	w               *world.World
	registry        *world.Registry
	site            world.Site
	node            *world.Member
	runner          world.Client
	public, private *world.Image
}

// newOldCache returns an oldCache that is still running its earlier version. See [oldCache.upgrade].
func newOldCache(t *sim.T, isHub bool) *oldCache {
	t.SetTimeout(6 * time.Hour)
	c := &oldCache{t: t, w: world.New(t)}
	c.registry = c.w.Registry
	if isHub {
		c.registry = c.w.AddHub()
	}
	c.site = c.w.Site(1)
	c.node = c.site[0]
	c.runner = c.w.Machine().Skopeo().Through(c.node)
	c.private = c.registry.Push("corp/api:1", 100_000, 110_000)
	c.public = c.registry.Push("library/app:1", 120_000, 130_000)
	c.pull(c.private, c.public)
	return c
}

func (c *oldCache) pull(images ...*world.Image) {
	c.t.Helper()
	for _, img := range images {
		c.node.Skopeo().Pull(img.Name).WantImage(img)
	}
}

// upgrade restarts the node with the data of an earlier version, which has no records of checks. The private image now
// needs a login, so its mark is as false as if it had come through a mirror.
func (c *oldCache) upgrade(settings ...world.Setting) {
	c.t.Helper()
	c.node.Stop()
	s, err := store.OpenSmall(filepath.Join(c.node.Config.Home, "db"), slog.New(slog.DiscardHandler))
	if err != nil {
		c.t.Fatal(err)
	}
	err = s.Upstream().Update(func(tx kv.Txn) (err error) {
		for _, d := range slices.Collect(kv.Keys(tx, "checked/", "")) {
			err = errors.Join(err, tx.Delete("checked/"+d))
		}
		return err
	})
	if err := errors.Join(err, s.Close()); err != nil {
		c.t.Fatal(err)
	}
	c.registry.MakePrivate("corp/api", "ann")
	for _, set := range settings {
		set(&c.node.Config)
	}
	c.node.Start()
}

// requestsDuring returns how many requests the registry gets while f runs.
func (c *oldCache) requestsDuring(f func()) int {
	before := c.registry.Requests("")
	f()
	return c.registry.Requests("") - before
}

// countedPulls returns how many requests for the two images Docker Hub would have counted.
func (c *oldCache) countedPulls() int {
	return c.registry.Requests("GET /v2/library/app/manifests/") + c.registry.Requests("GET /v2/corp/api/manifests/")
}

func (c *oldCache) wantNoRequests(when string) {
	c.t.Helper()
	if n := c.requestsDuring(func() { time.Sleep(3 * time.Minute) }); n != 0 {
		c.t.Errorf("%s, the registry got %d requests, want none", when, n)
	}
}

// wantOnlyPublicInOutage checks what the runner gets once the node can no longer ask the registry.
func (c *oldCache) wantOnlyPublicInOutage() {
	c.t.Helper()
	defer c.registry.Fail(http.StatusServiceUnavailable)()
	c.runner.Pull(c.public.Name).WantImage(c.public)
	c.runner.WantNoPartOf(c.private)
	c.pull(c.private)
}

func TestOldMarksAreCheckedOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, true)
		before := c.countedPulls()
		c.upgrade()
		c.wantNoRequests("while the node is alone")

		world.Serve(&c.node.Config)
		c.node.Restart()
		time.Sleep(time.Minute)
		if n := c.countedPulls() - before; n != 0 {
			t.Errorf("the checks took %d counted pulls", n)
		}
		c.pull(c.registry.Push("library/new:1", 100_000))
		c.wantNoRequests("after the checks and a new pull")
		if n := c.requestsDuring(func() { c.node.Restart(); time.Sleep(3 * time.Minute) }); n != 0 {
			t.Errorf("after a restart, the registry got %d requests, want none", n)
		}
		c.wantOnlyPublicInOutage()
	})
}
