package scenarios

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

var quietLog = slog.New(slog.DiscardHandler)

func stopAndDamage(t *sim.T, m *world.Member) {
	m.Stop()
	damagetest.Apply(t, "zeroed", damagetest.Largest(t, m.Config.Home, "db/records/*.sst"))
}

func isPureCache(m *world.Member) bool {
	_, err := os.Stat(filepath.Join(m.Config.Home, "db", "pure-cache"))
	return err == nil
}

func onlyError[T any](_ T, err error) error { return err }

func TestWhatEndsAPureCache(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		site := w.Site(2, world.NoSecret)
		m, author := site[0], nodeStatus(t, site[1]).Author
		app, release := w.Registry.Push("org/app:1", 1000), site[1].Publish("app:1", 100)
		site.Pull(app.Name).WantImage(app)
		m.Skopeo().Pull(release.Name).WantImage(release)
		wantNoError(t, onlyError(m.API().Fetch(ctx, api.FetchRequest{Target: app.Name}, nil)))
		time.Sleep(20 * time.Minute)
		collectNow(t, m)
		site[1].Stop()
		m.Stop()
		if !isPureCache(m) {
			t.Fatal("pulls have ended the pure cache")
		}
		cache := m.Config.Home
		for name, act := range map[string]func() error{
			"push":       func() error { m.Push("team/app:1", app); return nil },
			"signature":  func() error { return onlyError(m.API().RotateKeys(ctx)) },
			"pin":        func() error { return onlyError(m.API().Pin(ctx, api.PinRequest{Target: app.Name}, nil)) },
			"block":      func() error { return onlyError(m.API().Block(ctx, api.BlockRequest{Target: author, Reason: "x"})) },
			"alias":      func() error { return m.API().SetAlias(ctx, api.Alias{Name: "bob", Author: author}) },
			"membership": func() error { return onlyError(m.API().AddNetwork(ctx, api.NetworkRequest{Name: "acme"})) },
		} {
			m.Config.Home = damagetest.Copy(t, cache)
			m.Start()
			before := isPureCache(m)
			wantNoError(t, act())
			after := isPureCache(m)
			m.Restart()
			if !before || after || isPureCache(m) {
				t.Errorf("%s: pure before %v, after %v, after a restart %v", name, before, after, isPureCache(m))
			}
			m.Stop()
		}
	})
}

func TestHealingOpensNothing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.Serve, world.ClientLogins)
		m, other := site[0], w.AddRegistry("other.example.com", "203.0.113.2")
		public, private := w.Registry.Push("org/app:1", 4<<20), w.Registry.PushPrivate("pay/api:1", "ann")
		m.Pull(public.Name).WantImage(public)
		m.Containerd().As("ann").Pull(private.Name).WantImage(private)
		witness := m.Node.Primary().Witness.Key()
		stopAndDamage(t, m)
		partial := filepath.Join(m.Config.Home, "staging", "fetch", "sha256-"+private.Root.Digest.Encoded())
		wantNoError(t, os.WriteFile(partial, []byte("private"), 0o600))
		m.Start()
		site.AwaitMembers()

		if _, err := os.Stat(partial); err == nil {
			t.Error("a partial download has outlived its origin")
		}
		if _, err := os.Stat(filepath.Join(m.Config.Home, "blobs", "sha256", private.Root.Digest.Encoded())); err == nil {
			t.Error("a manifest has outlived its origin, and could be published as an import")
		}
		if m.Node.Primary().Witness.Key().SameKey(witness) {
			t.Error("the witness has kept its key")
		}
		names := append(other.List("eve/app", private), private.Name)
		for _, c := range []world.Client{m.Containerd(), site[1].Containerd(), w.Machine().Skopeo().Through(m)} {
			c.WantNoPartOf(private, names...)
		}
		if found := site[1].ProbePeer(m, private); len(found) > 0 {
			t.Errorf("a member got %q", found)
		}
		m.Mount("eve/app:1", private)
		m.Skopeo().WantNoPartOf(private, "eve/app:1")
		m.Containerd().As("ann").Pull(private.Name).WantImage(private)
		m.Pull(public.Name).WantImage(public)
		w.Registry.WantCopies(public, 1.1)
	})
}

func TestAuthorContinuesWithoutBackup(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(4)
		m, witness := site[0], site[0].Node.Primary().Witness.Key()
		pushed := m.Push("team/app:1", w.Registry.Push("org/source:1", 1000))
		release := m.Publish("app:1", 100)
		for _, other := range site[1:] {
			other.AwaitLog(m)
		}
		site[3].Stop()
		stopAndDamage(t, m)
		if err := m.TryStart(); damage.In(err) == nil {
			t.Fatalf("got %v, want damage", err)
		}
		wantNoError(t, os.RemoveAll(filepath.Join(m.Config.Home, "db")))
		m.Start()
		time.Sleep(time.Minute)
		collectNow(t, m)
		if !m.Has(pushed) || !m.Has(release) || isPureCache(m) || m.Node.Primary().Witness.Key().SameKey(witness) {
			t.Error("want all files, no marker, and a new witness key")
		}
		if _, err := m.API().RotateKeys(t.Context()); !errors.Is(err, api.ErrRestored) {
			t.Errorf("signing with two answers: %v", err)
		}
		site[3].Start()
		site.AwaitMembers()
		m.Publish("app:2", 100)
		site[1].AwaitLog(m)
		stored := api.PublishRequest{Source: "blobs:" + pushed.Root.Digest.String(), As: "me/app:3"}
		if _, err := m.API().Publish(t.Context(), stored, nil); err == nil || !strings.Contains(err.Error(), "was lost") {
			t.Errorf("publishing a manifest of unknown origin: %v", err)
		}
		wantNoError(t, os.Remove(nodeStatus(t, m).Unclaimed))
		collectNow(t, m)
		if m.Has(pushed) {
			t.Error("the released files stay")
		}
	})
}

func TestLostFilesChangeNoIdentity(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m := world.New(t).Site(1, world.NoSecret)[0]
		wantNoError(t, onlyError(m.API().AddNetwork(t.Context(), api.NetworkRequest{Name: "acme"})))
		wantNoError(t, onlyError(m.API().RotateKeys(t.Context())))
		m.Stop()
		intact := m.Config.Home
		for _, name := range []string{"author", "author/id", "db author/first-entry", "networks/acme/invitation"} {
			m.Config.Home = damagetest.Copy(t, intact)
			for _, file := range strings.Fields(name) {
				wantNoError(t, os.RemoveAll(filepath.Join(m.Config.Home, file)))
			}
			err := m.TryStart()
			if damage.In(err) == nil && len(m.Logged("invitation back from a backup")) == 0 {
				t.Errorf("without %s: got %v, want damage", name, err)
			}
			m.Stop()
		}
	})
}

func TestLostDatabaseSignsNothingOffline(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		for rotations, m := range world.New(t).Site(2) {
			m.Publish("app:1", 100)
			for range rotations {
				wantNoError(t, onlyError(m.API().RotateKeys(t.Context())))
			}
			me := m.Node.Primary().Me.ID
			m.Stop()
			wantNoError(t, os.RemoveAll(filepath.Join(m.Config.Home, "db")))
			n, err := node.OpenOffline(m.Config, slog.New(slog.DiscardHandler))
			wantNoError(t, err)
			if got := n.Primary().Me.ID; got != me {
				t.Errorf("the author is %s, and was %s", got, me)
			}
			if _, err := n.Primary().Actions.Keys.RotateKeys(t.Context()); !errors.Is(err, api.ErrBehind) {
				t.Errorf("got %v, want ErrBehind", err)
			}
			wantNoError(t, n.Close())
		}
	})
}

func TestCloneTakesANewPeerID(t *testing.T) {
	t.Parallel()
	for name, hasSigned := range map[string]bool{"cache": false, "author": true} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(3)
				original, clone, id := site[1], site[2], site[1].Node.Primary().Host.ID()
				warm, app := w.Registry.Push("org/warm:1", 1000), w.Registry.Push("org/app:1", 1<<20)
				wantNoError(t, onlyError(original.API().Pin(t.Context(), api.PinRequest{Target: warm.Name}, nil)))
				if hasSigned {
					original.Publish("app:1", 100)
				}
				original.Stop()
				clone.Stop()
				clone.Config.Home = damagetest.Copy(t, original.Config.Home)
				original.Start()
				time.Sleep(time.Minute)
				clone.Start()
				defer clone.Stop() // before its directory is removed
				clone.Supervise(10 * time.Second)
				original.Supervise(2 * time.Minute)
				if a, b := original.Node.Primary().Host.ID(), clone.Node.Primary().Host.ID(); a != id || (b == id) != hasSigned {
					t.Fatalf("%s became %s, and %s in the clone", id, a, b)
				}
				if !hasSigned {
					site.AwaitMembers()
					site.Pull(app.Name).WantImage(app)
					w.Registry.WantCopies(app, 1.1)
				}
			})
		})
	}
}

func wantNoError(t *sim.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func nodeStatus(t *sim.T, m *world.Member) api.Status {
	t.Helper()
	status, err := m.API().Status(t.Context())
	wantNoError(t, err)
	return status
}

func collectNow(t *sim.T, m *world.Member) {
	t.Helper()
	_, err := m.API().Collect(t.Context(), api.CollectRequest{Grace: new(time.Duration)}, nil)
	wantNoError(t, err)
}
