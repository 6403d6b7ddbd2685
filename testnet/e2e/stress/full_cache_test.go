//go:build e2e

package stress

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// startOnSmallDisk starts the site with its last member on a disk of 128 MiB. fill takes all the free space.
func startOnSmallDisk(t *sim.T, w *world.World, settings ...world.Setting) (_ world.Site, fill func() (undo func())) {
	dir, _ := fixture.SmallDisk(t, 128)
	site := w.Site(1)
	site.Add(append(settings, func(cfg *node.Config) { cfg.Home = filepath.Join(dir, "home") })...)
	t.Cleanup(site[1].Stop) // before the disk is unmounted
	return site, func() func() {
		path := filepath.Join(dir, "filler")
		if err := os.WriteFile(path, make([]byte, 128<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("filling the disk: %v", err)
		}
		return func() { _ = os.Remove(path) }
	}
}

// Without even the reserve, a moved tag is refused, and not served as it was.
func TestNoOldReleaseWithoutReserve(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		site, fill := startOnSmallDisk(t, world.New(t))
		author, m := site[0], site[1]
		old := author.Publish("tool:1", 1000)
		m.Pull(old.Name).WantImage(old)
		if err := os.Truncate(filepath.Join(m.Config.Home, "db", "reserve"), 0); err != nil {
			t.Fatal(err)
		}
		empty := fill()
		moved := author.Publish("tool:1", 2000)
		time.Sleep(time.Minute) // gossip and its retries have ended
		m.Skopeo().Pull(moved.Name).WantNothing()
		empty()
		m.Skopeo().Pull(moved.Name).WantImage(moved)
	})
}

// Pulls work although neither files nor records can be written.
func TestPullsOnFullDisk(t *testing.T) {
	for name, keepFree := range map[string]int64{"default": 0, "keep nothing free": -1} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site, fill := startOnSmallDisk(t, w, world.ClientLogins, world.Login("bob"),
					func(cfg *node.Config) { cfg.Storage.KeepFree = keepFree })
				m, release := site[1], site[0].Publish("tool:1", 1<<20, 1000)
				old, held := w.Registry.Push("org/app:1", 1000), w.Registry.Push("org/held:1", 1<<20)
				m.Pull(old.Name).WantImage(old)
				site[0].Pull(held.Name).WantImage(held)
				time.Sleep(10 * time.Second) // gossip brings the author's log
				empty := fill()

				fix := w.Registry.PushImage("org/app:1", testnet.Image{Seed: 920, Platforms: []string{"linux/amd64"}})
				for _, img := range []*world.Image{fix, release, w.Registry.PushPrivate("org/bob:1", "bob")} {
					m.Pull(img.Name).WantImage(img)
					m.Skopeo().Pull(img.ByDigest()).WantImage(img)
				}
				secret := w.Registry.PushPrivate("org/alice:1", "alice")
				m.Containerd().As("alice").Pull(secret.Name).WantImage(secret)
				m.Containerd().WantNoPartOf(secret)
				undo := w.Registry.Fail(503)
				m.Pull(held.Name).WantImage(held).WantWarning()
				undo()
				_, err := m.API().Pin(t.Context(), api.PinRequest{Target: held.Name}, nil)
				if !errors.Is(err, api.ErrNoSpace) {
					t.Errorf("pin: %v, want %v", err, api.ErrNoSpace)
				}
				_, err = m.API().Fetch(t.Context(), api.FetchRequest{Target: held.Name}, nil)
				if !errors.Is(err, api.ErrNoSpace) {
					t.Errorf("fetch: %v, want %v", err, api.ErrNoSpace)
				}

				empty()
				time.Sleep(2 * time.Minute)
				if m.Pull(fix.Name).WantImage(fix); !m.Has(fix) {
					t.Error("the image is not cached although there is space")
				}
				began, ended := m.Logged("quota is full"), m.Logged("space for images again")
				if len(began) != 1 || len(ended) != 1 {
					t.Errorf("logged %q and %q, want one of each", began, ended)
				}
			})
		})
	}
}

func TestCacheYieldsToOtherFiles(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, fill := startOnSmallDisk(t, w, func(cfg *node.Config) { cfg.Storage.KeepFreePercent = 5 })
		m, older, newer := site[1], w.Registry.Push("org/a:1", 10<<20), w.Registry.Push("org/b:1", 10<<20)
		for _, img := range []*world.Image{older, newer} {
			m.Pull(img.Name).WantImage(img)
			time.Sleep(90 * time.Second)
		}
		fill()
		time.Sleep(5 * time.Second)
		if m.Has(older) || !m.Has(newer) {
			t.Errorf("has the older image: %t, the newer: %t; want only the newer", m.Has(older), m.Has(newer))
		}
	})
}

func TestNewReleasesOnFullDisk(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, fill := startOnSmallDisk(t, w)
		known, m := site[0], site[1]
		known.Publish("tool:1", 1000)
		m.AwaitLog(known)
		fill()
		unknown := site.Add()
		for range 40 { // a log that arrives in parts
			unknown.Publish("old:1", 10)
		}
		for _, author := range []*world.Member{known, unknown, known} {
			release := author.Publish("tool:1", 1<<20)
			time.Sleep(time.Minute) // gossip and its retries have ended
			m.Pull(release.Name).WantImage(release)
			m.Skopeo().Pull(release.ByDigest()).WantImage(release)
		}
		m.Restart()
		site.AwaitMembers()
		bad := known.Publish("bad:1", 1000)
		m.Pull(bad.Name).WantImage(bad)
		if _, err := known.API().Revoke(t.Context(), api.RevokeRequest{Target: bad.Name, Reason: "bug"}); err != nil {
			t.Fatal(err)
		}
		m.AwaitLog(known)
		m.Pull(bad.Name).WantNothing()
	})
}
