package cache

import (
	"cmp"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// baseOf returns the largest blob of img.
func baseOf(img *world.Image) digest.Digest {
	return slices.MaxFunc(blobsOf(img), func(a, b digest.Digest) int { return cmp.Compare(img.Blobs[a], img.Blobs[b]) })
}

func blobsOf(img *world.Image) []digest.Digest { return slices.Collect(maps.Keys(img.Blobs)) }

func removeImage(t *sim.T, m *world.Member, img *world.Image) {
	t.Helper()
	if _, err := m.API().Remove(t.Context(), api.RemoveRequest{Image: img.Name, Yes: true}); err != nil {
		t.Fatal(err)
	}
}

// An image survives an outage, although its client had some or all of its layers.
func TestCompletion(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, all := w.Site(1)[0], w.Registry.Push("org/all:1", 1<<20, 5000)
		spec := testnet.Image{Layers: []int64{1 << 20}, Platforms: []string{"linux/amd64", "linux/arm64"}}
		some := w.Registry.PushImage("org/some:1", spec)
		m.Containerd().On("arm64").Having(baseOf(some)).Pull(some.Name).WantImage(some)
		m.Containerd().Having(blobsOf(all)...).Pull(all.Name).WantImage(all)
		before := w.Registry.Requests("/manifests/")
		time.Sleep(time.Minute)
		if n := w.Registry.Requests("/manifests/") - before; n != 0 {
			t.Errorf("%d further requests for manifests", n)
		}
		w.Registry.Fail(http.StatusServiceUnavailable)
		m.Containerd().On("arm64").Pull(some.Name).WantImage(some)
		m.Pull(all.Name).WantImage(all)
	})
}

func TestCompletionIsLeftOut(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, left := w.Site(2, world.Quota(8<<20)), []*world.Image{}
		push := func(name string, size int64) *world.Image {
			left = append(left, w.Registry.Push(name, size, 300<<10))
			return left[len(left)-1]
		}
		m, inspected, large := site[0], push("org/inspected:1", 1<<20), push("org/large:1", 9<<20)
		atMember, removed := push("org/at-member:1", 1<<20), push("org/removed:1", 1<<20)
		m.Skopeo().Having(baseOf(inspected)).Pull(inspected.Name).WantImage(inspected)
		site[1].Pull(atMember.Name).WantImage(atMember)
		for _, img := range []*world.Image{large, atMember, removed} {
			m.Containerd().Having(baseOf(img)).Pull(img.Name).WantImage(img)
		}
		time.Sleep(time.Second)
		removeImage(t, m, removed)
		cancelled := push("org/cancelled:1", 1<<20)
		w.Registry.Throttle(100 << 10)
		m.Containerd().Having(baseOf(cancelled)).HangUpAfter(50 << 10).Pull(cancelled.Name)
		time.Sleep(2 * time.Minute)
		for _, img := range left {
			if m.Has(img) || img != atMember && w.Registry.Work(baseOf(img)) > 100<<10 {
				t.Errorf("%s was completed", img.Name)
			}
		}
	})
}

// Layers in containerd's store are neither downloaded nor copied, even if only a pod's login can prove them.
func TestCompletionFromContainerd(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.ClientLogins, withoutLoginInOutage, func(cfg *node.Config) {
			cfg.Storage.ContainerdContent = t.TempDir()
		})[0]
		all := []*world.Image{w.Registry.Push("org/app:1", 4<<20, 100), w.Registry.Push("team/app:1", 4<<20, 100)}
		w.Registry.MakePrivate("team/app", "alice")
		for _, img := range all {
			m.StoreInContainerd(img)
			m.Containerd().As("alice").Having(blobsOf(img)...).Pull(img.Name).WantImage(img)
		}
		time.Sleep(time.Minute)
		w.Registry.Fail(http.StatusServiceUnavailable)
		for _, img := range all {
			awaitPull(t, m, img)
			w.Registry.WantCopies(img, 0.2)
			if m.Has(img) {
				t.Errorf("%s was copied", img.Name)
			}
		}
	})
}

// containerd asks only what the tag is, if it has the whole image.
func TestCompletionOfKnownIndex(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		spec := testnet.Image{Layers: []int64{1 << 20}, Platforms: []string{"linux/s390x", "linux/" + runtime.GOARCH}}
		app := w.Registry.PushImage("org/app:1", spec)
		m.Containerd().Resolve(app.Name)
		time.Sleep(time.Minute)
		w.Registry.Fail(http.StatusServiceUnavailable)
		m.Containerd().On(runtime.GOARCH).Pull(app.Name).WantImage(app)
	})
}
