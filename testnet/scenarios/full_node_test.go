package scenarios

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// streamedLayer is the size of a layer that a full node does not hold in memory at once.
const streamedLayer = 36 << 20

// withoutSpace has the settings with which a node can store nothing.
func withoutSpace() map[string]world.Setting {
	return map[string]world.Setting{
		"quota":     world.Quota(1),
		"keep_free": func(cfg *node.Config) { cfg.Storage.KeepFree = 1 << 60 },
	}
}

func TestFullNodePassesImagesOn(t *testing.T) {
	for name, full := range withoutSpace() {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(1, full)
				m, holder := site[0], site.Add()
				platforms := []string{"linux/amd64", "linux/arm64"}
				for i, c := range []world.Client{m.Containerd(), m.Skopeo()} {
					index := w.Registry.PushImage("org/app:1", testnet.Image{Seed: uint64(900 + i), Platforms: platforms})
					c.Pull(index.Name).WantImage(index)
					fix, other := w.Registry.Push("org/app:1", 100_000), w.Registry.Push("org/other:1", 100_000)
					c.Pull(fix.Name).WantImage(fix)
					c.Pull(other.ByDigest()).WantImage(other)
				}
				app := w.Registry.Push("org/held:1", 100_000)
				holder.Pull(app.Name).WantImage(app)
				undo := w.Registry.Fail(503)
				m.Skopeo().Pull(app.Name).WantImage(app).WantWarning()
				undo()

				warnings := strings.Count(strings.Join(m.Logged("without saving it"), ""), "WARN")
				if began := len(m.Logged("quota is full")); began != 1 || warnings != 1 {
					t.Errorf("logged the full disk %d times and %d blobs, want each once", began, warnings)
				}
				_, err := m.API().Fetch(t.Context(), api.FetchRequest{Target: app.Name}, nil)
				if !errors.Is(err, api.ErrNoSpace) && !errors.Is(err, api.ErrStorageQuota) {
					t.Errorf("fetch: %v, want a lack of space", err)
				}
				block := api.BlockRequest{Target: app.Root.Digest.String(), Reason: "malware"}
				if _, err := m.API().Block(t.Context(), block); err != nil {
					t.Fatal(err)
				}
				m.Pull(app.ByDigest()).WantNothing()
			})
		})
	}
}

func TestFullNodeKeepsManifestsPrivate(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		other := w.AddRegistry("other.example.com", "203.0.113.2")
		m := w.Site(1, world.Quota(1), world.ClientLogins)[0]
		app := w.Registry.PushPrivate("org/secret:1", "alice")
		m.Containerd().As("alice").Pull(app.Name).WantImage(app)
		m.Containerd().As("alice").Pull(app.ByDigest()).WantImage(app)
		m.Containerd().WantNoPartOf(app)
		m.Containerd().WantNoPartOf(app, other.List("org/list", app)...)
	})
}

func TestFullNodePassesReleasesOn(t *testing.T) {
	for name, quota := range map[string]int64{"nothing fits": 1, "manifests fit": 500_000} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(2)
				author, m := site[0], site.Add(world.Quota(quota))
				app := author.PublishImage("app:1", testnet.Image{
					Seed:      910,
					Layers:    []int64{2 << 20, 1000},
					Platforms: []string{"linux/amd64", "linux/arm64"},
					Labels:    map[string]string{"long": strings.Repeat("x", 100_000)},
				}.Lay(t))
				w.Load(app.Layout)
				site[1].Pull(app.Name).WantImage(app)
				for _, c := range []world.Client{m.Containerd(), m.Skopeo(), m.Containerd().InRanges(3)} {
					c.Pull(app.Name).WantImage(app).WantWithin(5 * time.Second)
				}
				_, err := m.API().Fetch(t.Context(), api.FetchRequest{Target: app.Name}, nil)
				if !errors.Is(err, api.ErrStorageQuota) {
					t.Errorf("fetch: %v, want the quota's error", err)
				}
				author.Corrupt(fixture.LargestBlob(app.Layout))
				m.Pull(app.ByDigest()).WantImage(app)
			})
		})
	}
}

func TestFullNodeAsksSeedersInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1)
		m := site.Add(world.Quota(1))
		release := site[0].Publish("app:1", 3<<20)
		m.Pull(release.Name).WantImage(release)
		app := w.Registry.Tag("org/app:1", release)
		if p := m.Containerd().Resolve(app.Name); p.Err != nil { // shows that the repository has the image
			t.Fatal(p)
		}
		w.Registry.Fail(503)
		m.Pull(app.ByDigest()).WantImage(app)
	})
}

// The rules decide as on any other node, and preheat names the reason that applies.
func TestFullNodeAppliesRules(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, all := newPreheatLab(t, 2, func(i int, cfg *node.Config) { cfg.Storage.Quota = int64(i) })
		author, full := all[0], all[1]
		lay := func(seed uint64) *testnet.Layout {
			return testnet.Image{Seed: seed, Layers: []int64{1 << 20}, Platforms: []string{"linux/amd64"}}.Lay(t)
		}
		signed := lay(930)
		o.Push(signed, "signed")
		o.Push(lay(931), "unsigned")
		vendor := api.TrustRequest{Name: "vendor", Keys: []string{o.Sign(signed)}}
		if _, err := full.Node.Primary().Actions.People.Trust(t.Context(), vendor); err != nil {
			t.Fatal(err)
		}
		author.Node.PublishLayout("app:1", lay(932))
		author.Node.PublishLayout("strict:1", lay(933))
		fixture.TrustAuthor(t, full.Node, author.Node, "alice")
		rules := fixture.Trust(t, full.Node, nil)
		rules.Require(1, o.Host+"/*")
		rules.Require(1, "alice/app")
		rules.Require(2, "alice/strict")
		for name, why := range map[string]string{
			o.Host + "/org/app:signed":   "quota",
			o.Host + "/org/app:unsigned": "signature",
			"alice/app:1":                "quota",
			"alice/strict:1":             "signature",
		} {
			if why == "quota" {
				full.Pull(name)
			} else {
				rules.WantRefusal("a pull", name, why)
			}
			req := api.PreheatRequest{Images: []string{name}, Members: []string{"machine-1"}}
			p := full.Preheat(t.Context(), req)["machine-1"]
			if p.State != api.FetchFailed || !strings.Contains(p.Why, why) {
				t.Errorf("preheating %s: %+v, want %q", name, p, why)
			}
		}
	})
}
