package cache

// Each scenario here checks a promise of docs/mirrors.md, or of the comments of packages mirror and registry.

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// If you push a fix and pull it, you get the fix. Only if the registry cannot be asked does the node use the most
// recent answer that it or a member of its site had.
func TestMirrorServesNewestAnswer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		old := w.Registry.Push("org/app:1.0", 100_000)
		site.Pull(old.Name).WantImage(old)
		time.Sleep(5 * time.Second)
		fix := w.Registry.PushImage(old.Name, testnet.Image{Platforms: []string{"linux/arm64", "linux/amd64"}})
		site[0].Skopeo().Pull(fix.Name).WantImage(fix)
		repair := w.Registry.Fail(http.StatusServiceUnavailable)
		site[1].Pull(fix.Name).WantImage(fix).WantWarning()
		repair()
		w.Registry.DeleteTag(fix.Name)
		site[0].Pull(fix.Name).WantStatus(http.StatusNotFound)
	})
}

// A registry has 10 seconds to answer. After that it delays a pull that an old answer can serve by at most 0.3 seconds.
// Members that hang add up to 0.6.
func TestMirrorSilentRegistryAndFrozenMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site.Pull(app.Name).WantImage(app)
		w.Registry.Silence()
		site[1].Freeze()
		site[0].Pull(app.Name).WantImage(app).WantWarning().WantWithin(10610 * time.Millisecond)
		site[0].Pull(app.Name).WantImage(app).WantWarning().WantWithin(910 * time.Millisecond)
	})
}

// A neighbour that sends nothing for 3 seconds is skipped, and another one, or the registry, continues from the same
// byte.
func TestMirrorSlowRegistryAndPartitionedDownloader(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(3)
		app := w.Registry.Push("org/app:1.0", 4<<20)
		w.Registry.Throttle(1 << 20)
		first := site[0].StartPull(app.Name)
		time.Sleep(time.Second)
		others := site[1:].StartPull(app.Name)
		time.Sleep(2 * time.Second)
		w.Partition(site[0])
		first.WantImage(app)
		others.WantImage(app).WantWithin(9 * time.Second)
		w.Registry.WantCopies(app, 1.7)
	})
}

// The node still has its images when the registry is down, and gives them to the nodes near it.
func TestMirrorOutageAfterCrashAndDataLoss(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 300_000)
		site.Pull(app.Name).WantImage(app)
		time.Sleep(2 * time.Minute)
		w.Registry.Fail(http.StatusBadGateway)
		site[0].Kill()
		site[1].LoseData()
		site[1].Start()
		site[1].Pull(app.Name).WantStatus(http.StatusBadGateway)
		site[0].Start()
		site.AwaitMembers()
		site[1].Containerd().InRanges(4).Pull(app.Name).WantImage(app).WantWarning()
	})
}

// Members also pass on images that need a login. Each pull needs one: the client's, or that of the member's node. A
// machine without a login gets nothing, and neither do neighbours without the site's secret.
func TestMirrorSharesPrivateImagesWithLogins(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Login("alice"))
		pods, neighbour := site.Add(world.ClientLogins), site.Add(world.NoSecret)
		app := w.Registry.Push("team/api:1.0", 1<<20)
		w.Registry.MakePrivate("team/api", "alice", "bob")
		site[0].Pull(app.Name).WantImage(app)
		pods.Containerd().As("bob").Pull(app.Name).WantImage(app)
		w.Registry.WantCopies(app, 1.1)
		pods.Containerd().As("eve").Pull(app.ByDigest()).WantNothing()
		neighbour.Skopeo().PullBlob(app.Name, fixture.LargestBlob(app.Layout)).WantNothing()
	})
}

// Some registries scan an image before they send it. The node waits for the first byte. containerd with the node as a
// mirror asks the registry itself after 15 seconds, and skopeo waits.
func TestMirrorWaitsForScanningRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		app, other := w.Registry.Push("org/app:1.0", 100_000), w.Registry.Push("org/other:1.0", 100_000)
		w.Registry.Delay(time.Minute)
		w.Registry.IgnoreRanges()
		direct := m.Containerd().WithoutNode().Pull(app.Name).WantImage(app)
		m.Containerd().WithFallback().Pull(app.Name).WantImage(app).WantWithin(direct.Took + 3*16*time.Second)
		m.Skopeo().Pull(other.Name).WantImage(other)
	})
}

// The node requests each layer once, no matter how many clients want it.
func TestMirrorRequestsLayerOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, func(cfg *node.Config) { cfg.Serve = []string{"private"} })
		site[1].Stop()
		app := w.Registry.Push("org/app:1.0", 2<<20)
		w.Registry.Throttle(1 << 20)
		impatient := site[0].Containerd().HangUpAfter(500_000).StartPull(app.Name)
		site[1].Containerd().Through(site[0]).Pull(app.Name).WantImage(app)
		if !errors.Is(impatient.Wait().Err, world.ErrHungUp) {
			t.Errorf("%s; want it to hang up", impatient)
		}
		w.Registry.WantCopies(app, 1.05)
		if n := w.Registry.Requests("GET /v2/org/app/manifests/"); n != 1 {
			t.Errorf("the manifest was downloaded %d times", n)
		}
	})
}
