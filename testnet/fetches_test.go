package main_test

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// asked is a node's list of fetches that nobody waits for.
type asked struct {
	t *testing.T
	api.Fetches
}

func (a asked) ask(target string) api.FetchRecord {
	a.t.Helper()
	r, err := a.AskFetch(a.t.Context(), api.FetchAsked{Target: target})
	if err != nil {
		a.t.Fatalf("asking for %s: %v", target, err)
	}
	return r
}

func (a asked) list() []api.FetchRecord {
	a.t.Helper()
	list, err := a.Fetches.Fetches(a.t.Context())
	if err != nil {
		a.t.Fatal(err)
	}
	return list
}

// await waits until a fetch is as it should be.
func (a asked) await(id, what string, is func(api.FetchRecord) bool) (r api.FetchRecord) {
	a.t.Helper()
	testnet.AwaitNil(a.t, "a fetch to be "+what, func() error {
		list := a.list()
		i := slices.IndexFunc(list, func(r api.FetchRecord) bool { return r.ID == id })
		if i < 0 {
			a.t.Fatalf("it is not on the list any more: %+v", list)
		}
		if r = list[i]; !is(r) {
			return fmt.Errorf("it is %+v", r)
		}
		return nil
	})
	return r
}

func (a asked) awaitState(id, state string) api.FetchRecord {
	a.t.Helper()
	return a.await(id, state, func(r api.FetchRecord) bool {
		if state != api.FetchFailed && r.State == api.FetchFailed {
			a.t.Fatalf("it failed: %+v", r)
		}
		return r.State == state
	})
}

func overSocket(t *testing.T, n *testnet.Node) (asked, *api.Client) {
	t.Helper()
	c := api.NewSocketClient(n.Addresses().Socket)
	t.Cleanup(func() { _ = c.Close() })
	return asked{t, c}, c
}

// slowly has node 0 send so that a fetch of some MiB can be met under way.
func slowly(i int, cfg *node.Config) {
	if i == 0 {
		cfg.UploadLimit = 2 << 20
	}
}

func begun(r api.FetchRecord) bool { return r.State == api.FetchRunning && r.Done > 0 }

// Whoever asked for an image may leave: it comes all the same. Asked for twice, in two
// spellings, it is one fetch.
func TestFetchOutlivesItsReader(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 2).Configure(slowly).Start().Connect().AwaitPeers(1)
	pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 700, Layers: []int64{5 << 20, 1 << 20}})
	n := net.Node(1)
	list, c := overSocket(t, n)
	name := pub.Author + "/app:1.0"
	first := list.ask(name)
	if _, err := c.Fetch(t.Context(), api.FetchRequest{Target: "no/such"}, nil); err == nil {
		t.Error("another one is fetched")
	}
	_ = c.Close()
	if again := list.ask("  " + name + " "); again.ID != first.ID {
		t.Errorf("asked for twice it is two fetches: %+v and %+v", first, again)
	}
	last := int64(0)
	list.await(first.ID, "under way", func(r api.FetchRecord) bool {
		if r.Done < last {
			t.Errorf("%d bytes were here, and now it is %d", last, r.Done)
		}
		last = r.Done
		return begun(r)
	})
	if a, err := c.Activity(t.Context()); err != nil || len(a.Transfers) != 1 {
		t.Errorf("one fetch is under way, and the activity is %+v (%v)", a.Transfers, err)
	}
	got := list.awaitState(first.ID, api.FetchDone)
	if got.Digest != pub.Digest || got.Done != pub.Size || got.Total != pub.Size || got.Ref == "" || got.Ended.IsZero() {
		t.Errorf("it ended as %+v", got)
	}
	if all := list.list(); len(all) != 1 {
		t.Errorf("%d are on the list", len(all))
	}
	if held := n.Fetch(name); held.BytesFromPeers != 0 {
		t.Errorf("%d bytes came once more", held.BytesFromPeers)
	}
}

// What nobody has comes when somebody does.
func TestFetchWaitsForSomebody(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 2).Start()
	pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 701, Layers: []int64{1 << 20}})
	list, _ := overSocket(t, net.Node(1))
	byName, byLink := list.ask(pub.Author+"/app:1.0"), list.ask(testnet.BareMagnet(t, pub.Magnet))
	waits := list.awaitState(byName.ID, api.FetchWaiting)
	if waits.Why == "" {
		t.Errorf("it does not say why it waits: %+v", waits)
	}
	net.Connect()
	for _, r := range []api.FetchRecord{byName, byLink} {
		if got := list.awaitState(r.ID, api.FetchDone); got.Digest != pub.Digest {
			t.Errorf("it ended as %+v", got)
		}
	}
}

// sentBy are the bytes of torrents that a node sent to peers.
func sentBy(t *testing.T, n *testnet.Node) (sum int64) {
	t.Helper()
	b, _ := get(t, "http://"+n.Addresses().API+"/metrics")
	for _, m := range sentCounter.FindAllSubmatch(b, -1) {
		v, err := strconv.ParseFloat(string(m[1]), 64)
		if err != nil {
			t.Fatal(err)
		}
		sum += int64(v)
	}
	return sum
}

var sentCounter = regexp.MustCompile(`(?m)^dockchain_traffic_bytes_total\{class="[a-z]+",direction="up",kind="torrent"\} (\S+)$`)

// A node that is killed goes on with what it had acknowledged, from the bytes that are here.
func TestFetchOutlivesAKill(t *testing.T) {
	t.Parallel()
	bin, home := builtProgram(t), testnet.Home(t)
	net := testnet.New(t, 1).Configure(slowly).Start()
	pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 702, Layers: []int64{3 << 20, 4 << 20, 5 << 20}})
	p := testnet.Run(t, bin, home, "--port-mapping=false", "--find-peers=false", "--mainline-dht=false", "--bootstrap", net.Node(0).Addr())
	list := asked{t, p.Client}
	r := list.ask(pub.Magnet)
	list.await(r.ID, "half here", func(r api.FetchRecord) bool { return r.Done > pub.Size/2 })
	other := list.ask(pub.Author + "/other:1.0")
	p.Kill()
	before := sentBy(t, net.Node(0))

	p = testnet.Run(t, bin, home, "--port-mapping=false", "--find-peers=false", "--mainline-dht=false", "--bootstrap", net.Node(0).Addr())
	list = asked{t, p.Client}
	if got := list.awaitState(r.ID, api.FetchDone); got.Digest != pub.Digest {
		t.Errorf("it ended as %+v", got)
	}
	if again := sentBy(t, net.Node(0)) - before; again > pub.Size*2/3 {
		t.Errorf("half of %d bytes were here, and %d came after the kill", pub.Size, again)
	}
	list.await(other.ID, "refused, for there is none", func(r api.FetchRecord) bool { return r.State == api.FetchFailed && r.Code == "not_found" })
	testnet.WholeBlobs(t, p.Home())
	p.Stop()
}

// A fetch that is stopped takes nobody with it who reads the same image.
func TestFetchIsStoppedAlone(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 2).Configure(slowly).Start().Connect().AwaitPeers(1)
	const size = 6 << 20
	layout := testnet.Image{Seed: 703, Layers: []int64{size}}.Lay(t)
	pub := net.Node(0).PublishLayout("app:1.0", layout)
	n := net.Node(1)
	list, _ := overSocket(t, n)
	r := list.ask(pub.Magnet)
	list.await(r.ID, "under way", begun)
	pullWhole(t, t.Context(), n, pub.Author+"/app", pub.Digest)
	url := "http://" + n.Addresses().Registry + "/v2/" + pub.Author + "/app/blobs/" + layerOf(t, layout, size).String()
	res, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if err := list.StopFetch(t.Context(), r.ID); err != nil {
		t.Fatal(err)
	}
	if all := list.list(); len(all) != 0 {
		t.Errorf("it is still on the list: %+v", all)
	}
	if n, err := io.Copy(io.Discard, res.Body); err != nil || n != size {
		t.Errorf("who pulled it too got %d bytes (%v)", n, err)
	}
	if err := list.StopFetch(t.Context(), r.ID); err == nil {
		t.Error("it is stopped twice")
	}
}

// What is refused has its verdict, and is not tried again.
func TestFetchIsRefused(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 704, Layers: []int64{100 << 10}})
	if _, err := net.Node(0).Exchange().Revoke(t.Context(), exchange.RevokeRequest{Target: "me/app@" + pub.Digest, Reason: "it has a hole"}); err != nil {
		t.Fatal(err)
	}
	list, _ := overSocket(t, net.Node(1))
	got := list.awaitState(list.ask(pub.Magnet).ID, api.FetchFailed)
	if got.Code != "rejected" || got.Verdict == nil || got.Verdict.Accepted || len(got.Verdict.Reasons) == 0 || got.Why == "" {
		t.Errorf("it ended as %+v", got)
	}
	for target, code := range map[string]string{"magnet:?xt=nothing": "unknown_hash", "a b": "bad_request", "nobody/app:1.0": "no_alias"} {
		if got := list.ask(target); got.State != api.FetchFailed || got.Code != code {
			t.Errorf("%s: %+v", target, got)
		}
	}
}

// An image that does not fit says so and waits. Once there is room it comes, at once when it is asked for
// again.
func TestFetchOntoFullDisk(t *testing.T) {
	dir, resize := smallDisk(t, 24)
	net := testnet.New(t, 1).Start()
	pub := net.Node(0).Publish("big:1", testnet.Image{Seed: 705, Layers: []int64{4 << 20, 36 << 20}})
	p := testnet.Run(t, builtProgram(t), filepath.Join(dir, "home"), "--keep-free", "0", "--port-mapping=false", "--find-peers=false", "--mainline-dht=false", "--bootstrap", net.Node(0).Addr())
	list := asked{t, p.Client}
	list.await(list.ask(pub.Magnet).ID, "waiting for room", func(r api.FetchRecord) bool { return r.State == api.FetchWaiting && r.Code == "no_space" })
	resize(256)
	if got := list.awaitState(list.ask(pub.Magnet).ID, api.FetchDone); got.Digest != pub.Digest {
		t.Errorf("with room it ended as %+v", got)
	}
	if all := list.list(); len(all) != 1 {
		t.Errorf("the first attempt is still on the list: %+v", all)
	}
	p.Stop()
}
