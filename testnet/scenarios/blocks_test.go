package scenarios

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

const takenDown = "claim of <rights> by Example Ltd"

func block(t testing.TB, n *testnet.Node, target, kind string) {
	t.Helper()
	if b, err := fixture.APIOf(n).Block(t.Context(), api.BlockRequest{Target: target, Reason: takenDown}); err != nil || b.Kind != kind {
		t.Fatalf("blocking %s: %+v, %v", target, b, err)
	}
}

func unblock(t testing.TB, n *testnet.Node, target string) {
	t.Helper()
	if _, err := fixture.APIOf(n).Unblock(t.Context(), target); err != nil {
		t.Fatal(err)
	}
}

// No endpoint serves a blocked image, except for layers shared with another image. This also holds after a restore.
func TestBlockAppliesToEveryEndpoint(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				forGuests(cfg)
			}
		}).Start().Connect().AwaitPeers(1)
		alice, bob := net.Node(0), net.Node(1)
		base := testnet.Blob{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: fixture.TarLayer(t, 9000, "")}
		bad := testnet.Image{Seed: 4750, Layers: []int64{2 << 20}, Blobs: []testnet.Blob{base}}.Lay(t)
		good := testnet.Image{Seed: 4751, Layers: []int64{5000}, Blobs: []testnet.Blob{base}}.Lay(t)
		own, shared := fixture.LayerOfSize(t, bad, 2<<20), fixture.LayerOfSize(t, bad, int64(len(base.Data)))
		p := alice.PublishLayout("app:1.0", bad)
		alice.PublishLayout("copy:1.0", bad)
		other := alice.PublishLayout("app:1.1", good)
		torrents := alice.Torrents(p.Magnet)
		webSeed := "http://" + alice.Addresses().API + "/webseed/sha256-" + bad.Root.Digest.Encoded() + "/blobs/sha256/" + own.Encoded()
		fixture.WantResponse(t, http.DefaultClient, webSeed, 200)
		client := func() bool { return shakesHands(t, alice.Addresses().BitTorrent, testnet.InfohashOf(t, p.Magnet)) }
		if !client() {
			t.Fatal("a BitTorrent client is not answered before the block")
		}

		block(t, alice, "me/app:1.0", "image")
		door := proxyOf{t, alice}
		door.image("app", "1.0", bad, own, 451, "Example Ltd", "!<rights>")
		door.image("copy", "1.0", bad, own, 451)
		door.gets("/v2/app/blobs/"+shared.String(), 200)
		door.gets("/v2/app/tags/list", 200, `["1.1"]`)
		fixture.WantRegistryResponse(t, alice, "me/app/manifests/1.0", 403, "has blocked me/app:1.0")
		fixture.WantRegistryResponse(t, alice, "me/app/blobs/"+own.String(), 404)
		fixture.WantResponse(t, http.DefaultClient, webSeed, 404)
		if client() {
			t.Error("a BitTorrent client is answered")
		}
		still := alice.Torrents(other.Magnet)
		for infohash := range torrents {
			if _, _, ok := alice.Primary().Seeder.ResolveTorrent(infohash); ok && still[infohash].Info == nil {
				t.Errorf("peers get the torrent %s", infohash)
			}
		}
		if _, err := fixture.APIOf(bob).Fetch(t.Context(), api.FetchRequest{Target: p.Magnet}, nil); err == nil {
			t.Error("a peer fetches it")
		}
		bob.Fetch(other.Magnet)
		if _, err := fixture.APIOf(alice).Publish(t.Context(), api.PublishRequest{Source: "oci:" + bad.Dir, As: "me/again:1"}, nil); !errors.Is(err, api.ErrRejected) {
			t.Errorf("it is published again: %v", err)
		}

		alice = alice.Restore(alice.Backup())
		door.n = alice
		door.gets("/v2/app/manifests/1.0", 451)
		unblock(t, alice, "me/app:1.0")
		door.image("app", "1.0", bad, own, 200)
		testnet.Await(t, "the image to be seeded again", client)
	})
}

// A blocked image is not fetched by name, by link or at a peer's request.
func TestBlockedIsNotFetched(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, bob := net.Node(0), net.Node(1)
		p := alice.Publish("app:1.0", fixture.TinyImage(4760))
		bob.AwaitSearch("app", p.Digest)
		for target, kind := range map[string]string{p.Magnet: "image", p.Digest: "image", p.Author + "/app:1.0": "image", p.Author + "/app": "repository", p.Author: "author"} {
			block(t, bob, target, kind)
			for _, asked := range []string{p.Magnet, testnet.BareMagnet(t, p.Magnet), p.Author + "/app:1.0", p.Author + "/app@" + p.Digest} {
				if text := bob.Refuses(asked, "allowed"); !strings.Contains(text, takenDown) {
					t.Errorf("%s is refused with %q", asked, text)
				}
			}
			fixture.WantRegistryResponse(t, bob, p.Author+"/app/manifests/1.0", 403, "Example Ltd")
			unblock(t, bob, target)
		}
		if all, err := fixture.APIOf(bob).Blocks(t.Context()); len(all) != 0 || err != nil {
			t.Errorf("blocks are left: %v, %v", all, err)
		}
		bob.Fetch(p.Magnet)
		for _, req := range []api.BlockRequest{{Target: p.Digest}, {Target: p.Digest, Reason: "\x1b[2J"}, {Reason: "x"}, {Target: "nobody", Reason: "x"}, {Target: p.Author + "/app:2", Reason: "x"}} {
			if _, err := fixture.APIOf(bob).Block(t.Context(), req); err == nil {
				t.Errorf("%+v is taken", req)
			}
		}
	})
}

// Blocks also apply to pushed images and to upstream images, including when LAN peers request them.
func TestBlockWithoutRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		n, neighbour := net.Node(0), net.Node(1)
		base := testnet.Blob{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: fixture.TarLayer(t, 2<<20, "")}
		bad := testnet.Image{Seed: 4770, Layers: []int64{3 << 20}, Blobs: []testnet.Blob{base}}.Lay(t)
		o.Push(bad, "1")
		o.Push(testnet.Image{Seed: 4771, Layers: []int64{5000}, Blobs: []testnet.Blob{base}}.Lay(t), "2")
		repo, own, shared := o.Host+"/org/app", fixture.LayerOfSize(t, bad, 3<<20), fixture.LayerOfSize(t, bad, int64(len(base.Data)))
		fixture.PullThrough(t, n, repo+":1")
		fixture.PullThrough(t, n, repo+":2")
		block(t, n, repo+":1", "image")
		for _, path := range []string{"/manifests/1", "/manifests/" + bad.Root.Digest.String(), "/blobs/" + own.String()} {
			fixture.WantRegistryResponse(t, n, repo+path, 403, "Example Ltd")
		}
		fixture.PullThrough(t, n, repo+":2")
		fixture.PullThrough(t, neighbour, repo+":1")
		if got := o.BytesSent(own); got < 2*(3<<20) {
			t.Errorf("the registry sent %d bytes of the blocked layer, so the neighbour had some from the node", got)
		}
		block(t, n, repo, "repository")
		fixture.WantRegistryResponse(t, n, repo+"/manifests/2", 403)
		fixture.WantRegistryResponse(t, n, repo+"/blobs/"+shared.String(), 403)

		first, err := random.Image(100, 2)
		if err != nil {
			t.Fatal(err)
		}
		layers, _ := first.Layers()
		second, _ := random.Image(100, 1)
		second, _ = mutate.AppendLayers(second, layers[0])
		mine := fixture.RepoAt(t, n, "me/app").Repo
		if err := errors.Join(remote.Write(mine.Tag("1"), first), remote.Write(mine.Tag("2"), second)); err != nil {
			t.Fatal(err)
		}
		root, _ := first.Digest()
		alone, _ := layers[1].Digest()
		block(t, n, root.String(), "image")
		fixture.WantRegistryResponse(t, n, "me/app/manifests/1", 403)
		fixture.WantRegistryResponse(t, n, "me/app/blobs/"+alone.String(), 403)
		fixture.PullThrough(t, n, "me/app:2")
	})
}

// shakesHands reports whether a BitTorrent client at an address answers for a torrent.
func shakesHands(t testing.TB, addr string, infohash [20]byte) bool {
	t.Helper()
	c, err := sim.Dial(t, addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	hello := "\x13BitTorrent protocol" + strings.Repeat("\x00", 8) + string(infohash[:]) + fixture.Unique()[:20]
	_, err = io.WriteString(c, hello)
	if err = errors.Join(err, c.SetDeadline(time.Now().Add(20*time.Second))); err == nil {
		_, err = io.ReadFull(c, make([]byte, len(hello)))
	}
	return err == nil
}
