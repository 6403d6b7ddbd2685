//go:build e2e

package stress

import (
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// sentBy are the bytes of torrents that a node sent to peers.
func sentBy(t *testing.T, n *testnet.Node) (sum int64) {
	t.Helper()
	b, _ := fixture.Get(t, "http://"+n.Addresses().API+"/metrics")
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

// After being killed, a node resumes the fetches that it had accepted from their partial data.
func TestFetchOutlivesAKill(t *testing.T) {
	t.Parallel()
	bin, home := fixture.Program(t), testnet.Home(t)
	net := testnet.New(t, 1).Configure(fixture.SlowSeeder).Start()
	pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 702, Layers: []int64{3 << 20, 4 << 20, 5 << 20}})
	p := testnet.Run(t, bin, home, "--port-mapping=false", "--find-peers=false", "--mainline-dht=false", "--bootstrap", net.Node(0).Addr())
	list := fixture.NewFetchQueue(t, p.Client)
	r := list.Start(pub.Magnet)
	list.Await(r.ID, "half here", func(r api.FetchRecord) bool { return r.Done > pub.Size/2 })
	other := list.Start(pub.Author + "/other:1.0")
	p.Kill()
	before := sentBy(t, net.Node(0))

	p = testnet.Run(t, bin, home, "--port-mapping=false", "--find-peers=false", "--mainline-dht=false", "--bootstrap", net.Node(0).Addr())
	list = fixture.NewFetchQueue(t, p.Client)
	if got := list.AwaitState(r.ID, api.FetchDone); got.Digest != pub.Digest {
		t.Errorf("it ended as %+v", got)
	}
	if again := sentBy(t, net.Node(0)) - before; again > pub.Size*2/3 {
		t.Errorf("half of %d bytes were here, and %d came after the kill", pub.Size, again)
	}
	list.Await(other.ID, "refused, for there is none", func(r api.FetchRecord) bool { return r.State == api.FetchFailed && r.Code == "not_found" })
	testnet.WholeBlobs(t, p.Home())
	p.Stop()
}

// A fetch that does not fit on the disk reports this and waits. It completes once there is space, immediately if it is
// requested again.
func TestFetchOntoFullDisk(t *testing.T) {
	dir, resize := fixture.SmallDisk(t, 24)
	net := testnet.New(t, 1).Start()
	pub := net.Node(0).Publish("big:1", testnet.Image{Seed: 705, Layers: []int64{4 << 20, 36 << 20}})
	p := testnet.Run(t, fixture.Program(t), filepath.Join(dir, "home"), "--keep-free", "0", "--port-mapping=false", "--find-peers=false", "--mainline-dht=false", "--bootstrap", net.Node(0).Addr())
	list := fixture.NewFetchQueue(t, p.Client)
	list.Await(list.Start(pub.Magnet).ID, "waiting for room", func(r api.FetchRecord) bool { return r.State == api.FetchWaiting && r.Code == "no_space" })
	resize(256)
	if got := list.AwaitState(list.Start(pub.Magnet).ID, api.FetchDone); got.Digest != pub.Digest {
		t.Errorf("with room it ended as %+v", got)
	}
	if all := list.List(); len(all) != 1 {
		t.Errorf("the first attempt is still on the list: %+v", all)
	}
	p.Stop()
}
