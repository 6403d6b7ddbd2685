package scenarios

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// remover removes images from a node, as commands do.
type remover struct {
	t testing.TB
	n *testnet.Node
}

func (r remover) try(image string, yes bool) (api.RemovedImage, error) {
	r.t.Helper()
	_, c := fixture.FetchQueueOf(r.t, r.n)
	time.Sleep(time.Millisecond) // a file that was used at this very instant counts as in use
	return c.Remove(r.t.Context(), api.RemoveRequest{Image: image, Yes: yes})
}

func (r remover) remove(image string) api.RemovedImage {
	r.t.Helper()
	got, err := r.try(image, true)
	if err != nil {
		r.t.Fatalf("removing %s from %s: %v", image, r.n, err)
	}
	return got
}

func (r remover) refuses(image string, yes bool, want error) {
	r.t.Helper()
	if got, err := r.try(image, yes); !errors.Is(err, want) {
		r.t.Errorf("removing %s from %s: %+v, %v, want %v", image, r.n, got, err, want)
	}
}

// names are those of the images on the node.
func (r remover) names() (names []string) {
	r.t.Helper()
	_, c := fixture.FetchQueueOf(r.t, r.n)
	here, err := c.Images(r.t.Context(), api.ImagesRequest{})
	if err != nil {
		r.t.Fatal(err)
	}
	for _, i := range here.Images {
		names = append(names, i.Ref)
	}
	slices.Sort(names)
	return names
}

// Removing a fetched image deletes its unshared blobs and stops seeding it, also after a restart. An image that shares
// a layer stays complete.
func TestRemoveFetched(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		base := testnet.Image{Seed: 900, Layers: []int64{300_000}}
		other := base
		other.Layers = []int64{300_000, 200_000}
		gone, kept := base.Lay(t), other.Lay(t)
		one, two := net.Node(0).PublishLayout("one:1", gone), net.Node(0).PublishLayout("two:1", kept)
		n, late := net.Node(1), net.Node(2)
		n.Fetch(one.Magnet)
		n.Fetch(two.Magnet)
		r := remover{t, n}
		got, err := r.try(one.Author+"/one:1", false)
		if err != nil || got.Digest != one.Digest || got.Freed <= 0 || got.Freed > 100_000 {
			t.Fatalf("removed %+v (%v)", got, err)
		}
		check := func(when string) {
			t.Helper()
			if fixture.Holds(t, n, one) || !fixture.Holds(t, n, two) || layersOn(n, kept) != len(kept.Blobs) || layersOn(n, gone) != 1 {
				t.Errorf("%s: gives one %t, two %t; %d files of %d, and %d of what went", when, fixture.Holds(t, n, one), fixture.Holds(t, n, two), layersOn(n, kept), len(kept.Blobs), layersOn(n, gone))
			}
			if names := r.names(); len(names) != 1 || !strings.HasSuffix(names[0], "/two:1") {
				t.Errorf("%s: the images are %q", when, names)
			}
		}
		check("at once")
		r.refuses(one.Digest, false, api.ErrNotFound)
		net.Node(0).Stop()
		n.Restart().Connect(late)
		n.AwaitPeers(1)
		check("after a restart")
		if _, err := late.Primary().Fetch(t.Context(), api.FetchRequest{Target: one.Magnet}, nil); err == nil {
			t.Error("others still get it")
		}
		out := filepath.Join(t.TempDir(), "out")
		late.FetchTo(two.Magnet, "oci:"+out)
		testnet.SameLayout(t, kept, out)
	})
}

// As with docker rmi, removing a name only untags, and the image is deleted with the last name that the user
// requested. The author's other tags do not keep it.
func TestRemoveNames(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		l := small(901, 100).Lay(t)
		var pub api.Published
		for _, tag := range []string{"1", "1.0", "1.0.3"} {
			pub = net.Node(0).PublishLayout("app:"+tag, l)
		}
		n, name := net.Node(1), pub.Author+"/app:"
		r := remover{t, n}
		n.Fetch(name + "1.0")
		if got := r.names(); !slices.Equal(got, []string{name + "1.0"}) {
			t.Errorf("it is called %q", got)
		}
		n.Fetch(name + "1")
		got := r.remove(name + "1.0")
		if !slices.Equal(got.Left, []string{name + "1"}) || got.Freed != 0 || !fixture.Holds(t, n, pub) {
			t.Errorf("one name went: %+v", got)
		}
		r.refuses(name+"1.0", true, api.ErrNotFound)
		if got := r.remove(name + "1"); len(got.Left) > 0 || got.Freed < 100_000 || fixture.Holds(t, n, pub) {
			t.Errorf("the last name went: %+v", got)
		}
		n.Fetch(name + "1")
		n.Fetch(name + "1.0")
		if got := r.remove(pub.Digest[:20]); len(got.Left) > 0 || fixture.Holds(t, n, pub) {
			t.Errorf("by its digest it goes whole: %+v", got)
		}
	})
}

// Removing the user's own release needs confirmation. It is no longer seeded, even after a restart with its blobs
// still present, until it is published again.
func TestRemovePublished(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		n, r := net.Node(0), remover{t, net.Node(0)}
		l := small(902, 100).Lay(t)
		pushLayout(t, n.Addresses().Registry, "me/app", "pushed", l)
		req := api.PublishRequest{Source: "blobs:" + l.Root.Digest.String(), As: "me/app:1"}
		pub, err := n.Primary().Actions.Images.Publish(t.Context(), req, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.refuses("me/app:1", false, api.ErrKept)
		if !fixture.Holds(t, n, pub) {
			t.Fatal("it went without a yes")
		}
		r.remove("me/app:1")
		n.Restart()
		if fixture.Holds(t, n, pub) || len(r.names()) != 0 || layersOn(n, l) != len(l.Blobs) {
			t.Errorf("after a restart it is given: %t, the images are %q, %d files are here", fixture.Holds(t, n, pub), r.names(), layersOn(n, l))
		}
		if _, err := n.Primary().Actions.Images.Publish(t.Context(), req, nil); err != nil || !fixture.Holds(t, n, pub) {
			t.Errorf("published again: %v", err)
		}
		if n.Restart(); !fixture.Holds(t, n, pub) {
			t.Error("and then it went with a restart")
		}
	})
}

// A followed repository does not refetch a removed image, but does fetch the next release.
func TestRemoveFollowed(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		first := net.Node(0).Publish("app:1", small(903, 100))
		n, r := net.Node(1), remover{t, net.Node(1)}
		pin(t, n, api.PinRequest{Target: first.Author + "/app", Follow: true})
		r.refuses(first.Digest, false, api.ErrKept)
		if got := r.remove(first.Digest); !strings.Contains(strings.Join(got.Notes, " "), "dockchain unpin "+first.Author+"/app") {
			t.Errorf("it does not tell that it is followed: %+v", got)
		}
		time.Sleep(holderCheckInterval)
		second := net.Node(0).Publish("app:2", small(904, 100))
		testnet.Await(t, "the next release, and its record", func() bool {
			all, err := n.Primary().Store.AllHeld()
			if err != nil {
				t.Fatal(err)
			}
			for _, held := range all {
				if held.Root.Digest.String() == second.Digest {
					return fixture.Holds(t, n, second)
				}
			}
			return false
		})
		if fixture.Holds(t, n, first) {
			t.Error("what was removed came back")
		}
		r.remove(second.Digest)
		pin(t, n, api.PinRequest{Target: first.Author + "/app", Follow: true})
		if !fixture.Holds(t, n, second) {
			t.Error("who asks for it anew does not get it")
		}
	})
}

// An upstream image is deleted with its last local tag, and the next pull goes to its registry.
func TestRemovePulled(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 905, Layers: []int64{200_000}, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
		o.PushAll(l, "1.0")
		o.PushAll(l, "latest")
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = time.Hour }).Start()
		p, r, name := fixture.NewPuller(t, net.Node(0)), remover{t, net.Node(0)}, o.Host+"/org/app"
		platform := platformsOf(t, l)[0]
		pull := func(tag string) {
			t.Helper()
			p.Pull(name + ":" + tag)
			for _, d := range []digest.Digest{l.Root.Digest, platform, fixture.LayerOfSize(t, l, 200_000)} {
				if _, err := io.Copy(io.Discard, p.Open(name, d)); err != nil {
					t.Fatal(err)
				}
			}
		}
		pull("1.0")
		pull("latest")
		asked := func() int {
			return o.Count("HEAD", "/v2/org/app/manifests/1.0") + o.Count("GET", "/v2/org/app/manifests/1.0")
		}
		before := asked()
		if got := r.remove(name + ":1.0"); !slices.Equal(got.Left, []string{name + ":latest"}) || got.Freed != 0 {
			t.Errorf("one tag went: %+v", got)
		}
		if got := r.remove(name); len(got.Left) > 0 || got.Freed < 200_000 || layersOn(p.Node, l) != 0 { // latest
			t.Errorf("the last tag went: %+v, and %d files are here", got, layersOn(p.Node, l))
		}
		r.refuses(name, true, api.ErrNotFound)
		if pull("1.0"); asked() == before {
			t.Error("the registry was not asked again")
		}
		if _, err := r.try(platform.String(), true); !errors.Is(err, api.ErrNotFound) || !strings.Contains(err.Error(), "part of "+name+":1.0") {
			t.Errorf("removing one platform of an index: %v", err)
		}
	})
}

// platformsOf are the manifests of an index.
func platformsOf(t testing.TB, l *testnet.Layout) (all []digest.Digest) {
	t.Helper()
	var index ocispec.Index
	b, err := os.ReadFile(l.Path(l.Root.Digest))
	if err == nil {
		err = json.Unmarshal(b, &index)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range index.Manifests {
		all = append(all, m.Digest)
	}
	return all
}

// An image is not removed while it is being downloaded or served.
func TestRemoveUnderWay(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(fixture.SlowSeeder).Start().Connect().AwaitPeers(1)
		pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 906, Layers: []int64{5 << 20}})
		n := net.Node(1)
		list, _ := fixture.FetchQueueOf(t, n)
		name := pub.Author + "/app:1.0"
		r := remover{t, n}
		f := list.Start(name)
		list.Await(f.ID, "under way", begun)
		r.refuses(name, true, api.ErrInUse)
		list.AwaitState(f.ID, api.FetchDone)
		if r.remove(name); fixture.Holds(t, n, pub) {
			t.Error("it is here after its end")
		}
	})
}

// An upstream image can be removed only after its pull has ended.
func TestRemoveWhilePulled(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 907, Layers: []int64{1 << 20}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 1).Start()
		p, r, name := fixture.NewPuller(t, net.Node(0)), remover{t, net.Node(0)}, o.Host+"/org/app:1.0"
		p.Pull(name)
		o.Throttle(500_000)
		c := p.Open(o.Host+"/org/app", fixture.LayerOfSize(t, l, 1<<20))
		if _, err := io.ReadFull(c, make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		r.refuses(name, true, api.ErrInUse)
		if _, err := io.Copy(io.Discard, c); err != nil {
			t.Fatal(err)
		}
		testnet.AwaitNil(t, "the image to go", func() error {
			_, err := r.try(name, false)
			return err
		})
		if layersOn(p.Node, l) != 0 {
			t.Errorf("%d files are left", layersOn(p.Node, l))
		}
	})
}
