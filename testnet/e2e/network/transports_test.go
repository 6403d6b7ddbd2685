//go:build e2e

package network

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// A roadLab is a small internet whose places run nodes, each a real process.
type roadLab struct {
	*netns.Lab
	t   *testing.T
	bin string
	// founder is the first node of a lab whose nodes are all members of a private network.
	founder *roadNode
	private bool
}

func newRoadLab(t *testing.T) *roadLab {
	t.Helper()
	testenv.Root(t)
	for _, program := range []string{"ip", "nft", "sysctl"} {
		testenv.Program(t, program)
	}
	lab, err := netns.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // after the nodes, whose ends are cleaned up first
		if err := lab.Close(); err != nil {
			t.Errorf("closing the lab: %v", err)
		}
	})
	return &roadLab{Lab: lab, t: t, bin: fixture.Program(t), private: strings.HasPrefix(t.Name(), "TestTransportsOfMembers/")}
}

// A roadNode is a node in a place.
type roadNode struct {
	*testnet.Process
	place  *netns.Place
	lab    *roadLab
	before uint64 // bytes that had left the place when the node was started
}

// run starts a node in a place.
func (l *roadLab) run(p *netns.Place, args ...string) *roadNode {
	l.t.Helper()
	before := p.Sent()
	if l.private {
		return l.runMember(p, args...)
	}
	return &roadNode{testnet.RunWithin(l.t, p.Within(), l.bin, testnet.Home(l.t), args...), p, l, before}
}

// public starts a node that everybody can dial.
func (l *roadLab) public(link netns.Link, args ...string) *roadNode {
	l.t.Helper()
	p, err := l.Public(link)
	if err != nil {
		l.t.Fatal(err)
	}
	return l.run(p, append([]string{"--reach", "public"}, args...)...)
}

// home starts a node behind NAT.
func (l *roadLab) home(nat netns.NAT, args ...string) *roadNode {
	l.t.Helper()
	p, err := l.Home(nat, netns.Link{Delay: 2 * time.Millisecond})
	if err != nil {
		l.t.Fatal(err)
	}
	return l.run(p, append([]string{"--reach", "private"}, args...)...)
}

// addr is where the node of a public place can be dialled.
func (n *roadNode) addr() string {
	n.lab.t.Helper()
	for _, a := range n.Addresses.Peer {
		if strings.HasPrefix(a, "/ip4/"+n.place.Addr.String()+"/tcp/") {
			return a
		}
	}
	n.lab.t.Fatalf("the node has no public address among %v", n.Addresses.Peer)
	return ""
}

func (n *roadNode) id() string {
	a := n.Addresses.Peer[0]
	return a[strings.LastIndex(a, "/")+1:]
}

// peer is what the node says of another.
func (n *roadNode) peer(other *roadNode) api.PeerStatus {
	n.lab.t.Helper()
	peers, err := n.Peers(n.lab.t.Context())
	if err != nil {
		n.lab.t.Fatal(err)
	}
	for _, p := range peers {
		if p.ID == other.id() {
			return p
		}
	}
	return api.PeerStatus{}
}

func (n *roadNode) publish(name string, l *testnet.Layout) api.Published {
	n.lab.t.Helper()
	ctx, cancel := testnet.Deadline(n.lab.t)
	defer cancel()
	pub, err := n.Publish(ctx, api.PublishRequest{Source: "oci:" + l.Dir, As: "me/" + name}, nil)
	if err != nil {
		n.lab.t.Fatalf("publishing: %v", err)
	}
	return pub
}

// fetch fetches, and compares every byte of what it exports.
func (n *roadNode) fetch(target string, want *testnet.Layout, progress func(api.Progress)) api.Fetched {
	n.lab.t.Helper()
	ctx, cancel := testnet.Deadline(n.lab.t)
	defer cancel()
	dir := n.lab.t.TempDir()
	got, err := n.Fetch(ctx, api.FetchRequest{Target: target, Timeout: testnet.Patience, Export: "oci:" + dir + "/layout"}, progress)
	if err != nil {
		n.lab.t.Fatalf("fetching: %v", err)
	}
	if !got.Verdict.Accepted || got.Digest != want.Root.Digest.String() {
		n.lab.t.Fatalf("fetched %s with the verdict %+v, want %s", got.Digest, got.Verdict, want.Root.Digest)
	}
	checkLayout(n.lab.t, want, dir+"/layout")
	return got
}

// checkLayout compares the blobs of a layout with those of a directory.
func checkLayout(t *testing.T, want *testnet.Layout, dir string) {
	t.Helper()
	for d := range want.Blobs {
		a, err := os.ReadFile(want.Path(d))
		if err != nil {
			t.Fatal(err)
		}
		b, err := os.ReadFile(dir + "/blobs/" + strings.Replace(d.String(), ":", "/", 1))
		if err != nil {
			t.Fatal(err)
		}
		if string(a) != string(b) {
			t.Errorf("blob %s differs", d)
		}
	}
}

// awaitRoad waits until the node reaches another by a road.
func (n *roadNode) awaitRoad(other *roadNode, road string, punched bool) {
	n.lab.t.Helper()
	testnet.AwaitNil(n.lab.t, "a peer to be reached by "+road, func() error {
		if p := n.peer(other); !p.Connected || p.Road != road || p.Punched != punched {
			return fmt.Errorf("it is %+v", p)
		}
		return nil
	})
}

// Nodes that can dial each other use TCP. Nodes behind the same router connect over the LAN.
func TestTransportsTCP(t *testing.T) {
	lab := newRoadLab(t)
	seed := lab.public(netns.Link{})
	layout := testnet.Image{Seed: 1, Layers: []int64{5 << 20, 100}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	for _, a := range append(seed.Addresses.Peer, strings.Split(pub.Magnet, "=")...) {
		if strings.HasPrefix(a, "/p2p-circuit") {
			t.Errorf("%s leads nowhere", a)
		}
	}

	// TCP has only a head start, so on a busy machine QUIC wins now and then. Another node tries then.
	byTCP := func(from *roadNode, magnet string, want *testnet.Layout, start func() *roadNode) (n *roadNode) {
		for range 3 {
			if n != nil {
				n.Stop()
			}
			n = start()
			if n.fetch(magnet, want, nil); n.peer(from).Road != "quic" {
				break
			}
		}
		n.awaitRoad(from, "tcp", false)
		return n
	}
	byTCP(seed, pub.Magnet, layout, func() *roadNode { return lab.public(netns.Link{}) })

	home := byTCP(seed, pub.Magnet, layout, func() *roadNode { return lab.home(netns.Cone, "--bootstrap", seed.addr()) })
	if home.peer(seed).Near {
		t.Error("a node on the internet is told to be near")
	}
	local := testnet.Image{Seed: 2, Layers: []int64{2 << 20}}.Lay(t)
	neighbour := byTCP(home, home.publish("local:1.0", local).Magnet, local, func() *roadNode {
		place, err := home.place.Neighbour()
		if err != nil {
			t.Fatal(err)
		}
		return lab.run(place, "--reach", "private", "--bootstrap", seed.addr())
	})
	if !neighbour.peer(home).Near {
		t.Error("a neighbour is not told to be near")
	}
}

// Nodes use QUIC if a firewall drops TCP.
func TestTransportsQUIC(t *testing.T) {
	lab := newRoadLab(t)
	seed := lab.public(netns.Link{})
	layout := testnet.Image{Seed: 3, Layers: []int64{5 << 20, 100}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	if err := seed.place.BlockTCP(); err != nil {
		t.Fatal(err)
	}
	other := lab.public(netns.Link{})
	other.fetch(pub.Magnet, layout, nil)
	other.awaitRoad(seed, "quic", false)
}

// Two nodes behind NAT meet at a relay and then connect directly by hole punching.
func TestTransportsPunched(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	relay := lab.public(netns.Link{Delay: 5 * time.Millisecond})
	seed := lab.home(netns.Cone, "--bootstrap", relay.addr())
	fetcher := lab.home(netns.Cone, "--bootstrap", relay.addr())
	layout := testnet.Image{Seed: 4, Layers: []int64{20 << 20, 3 << 20}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	before := relay.place.Sent()
	fetcher.fetch(pub.Magnet, layout, nil)
	p := fetcher.peer(seed)
	t.Logf("reached at %v", p.Addrs)
	if !p.Connected || p.Road == "relay" || !p.Punched {
		t.Errorf("the seed is reached like this: %+v", p)
	}
	if sent := relay.place.Sent() - before; sent > 23<<20 {
		t.Errorf("the relay sent %d bytes: it carried the image", sent)
	}
}

// If TCP hole punching fails, nodes punch a hole for QUIC, even though all their other connections use TCP.
func TestTransportsPunchedQUIC(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	relay := lab.public(netns.Link{Delay: 5 * time.Millisecond})
	seed := lab.home(netns.Cone, "--bootstrap", relay.addr())
	fetcher := lab.home(netns.Cone, "--bootstrap", relay.addr())
	for _, n := range []*roadNode{seed, fetcher} {
		if err := n.place.RefuseCalls(); err != nil {
			t.Fatal(err)
		}
		n.awaitRoad(relay, "tcp", false)
	}
	layout := testnet.Image{Seed: 10, Layers: []int64{5 << 20, 1 << 20}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	fetcher.fetch(pub.Magnet, layout, nil)
	fetcher.awaitRoad(seed, "quic", true)
}

// If hole punching fails, a small image goes through the relay, and the nodes report this.
func TestTransportsRelay(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	relay := lab.public(netns.Link{})
	seed := lab.home(netns.Symmetric, "--bootstrap", relay.addr())
	fetcher := lab.home(netns.Symmetric, "--bootstrap", relay.addr())
	layout := testnet.Image{Seed: 5, Layers: []int64{1 << 20, 100}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	got := fetcher.fetch(pub.Magnet, layout, nil)
	if got.Sources[seed.id()] < 1<<20 {
		t.Errorf("the bytes came from %v", got.Sources)
	}
	if p := fetcher.peer(seed); p.Road != "relay" || p.Punched {
		t.Errorf("the seed is reached like this: %+v", p)
	}
	if sent := relay.place.Sent(); sent < 1<<20 {
		t.Errorf("the relay sent %d bytes only", sent)
	}
}

// Unconfigured nodes work out which of them are reachable, which can relay, and which need a relay.
func TestTransportsUnaided(t *testing.T) {
	t.Parallel() // it mostly waits: libp2p takes its time
	lab := newRoadLab(t)
	const auto = "--reach=auto"
	first := lab.public(netns.Link{}, auto)
	lab.public(netns.Link{}, auto, "--bootstrap", first.addr())
	seed := lab.home(netns.Cone, auto, "--bootstrap", first.addr())
	fetcher := lab.home(netns.Cone, auto, "--bootstrap", first.addr())
	testnet.AwaitNil(t, "the seed to have a place at a relay", func() error {
		s, err := seed.Status(t.Context())
		if err == nil && !strings.Contains(strings.Join(s.Addresses.Peer, " "), "/p2p-circuit") {
			err = fmt.Errorf("its addresses are %v", s.Addresses.Peer)
		}
		return err
	})
	layout := testnet.Image{Seed: 9, Layers: []int64{3 << 20}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	fetcher.fetch(pub.Magnet, layout, nil)
	if p := fetcher.peer(seed); !p.Connected || !p.Punched && p.Road != "relay" {
		t.Errorf("the seed is reached like this: %+v", p)
	}
}

// An image arrives intact over a link with high latency and 1 % packet loss each way.
func TestTransportsDelayAndLoss(t *testing.T) {
	lab := newRoadLab(t)
	seed := lab.public(netns.Link{Delay: 25 * time.Millisecond, Loss: 0.01, Rate: 100e6 / 8})
	layout := testnet.Image{Seed: 6, Layers: []int64{9 << 20, 1 << 20, 100}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	other := lab.public(netns.Link{})
	other.fetch(pub.Magnet, layout, nil)
}

// If one of two seeders silently disappears during a fetch, the other serves the rest.
func TestTransportsCut(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	link := netns.Link{Rate: 3e6} // slow enough to be cut in the middle
	one := lab.public(link)
	two := lab.public(link, "--bootstrap", one.addr())
	layout := testnet.Image{Seed: 7, Layers: []int64{12 << 20}}.Lay(t)
	pub := one.publish("app:1.0", layout)
	two.fetch(pub.Magnet, layout, nil)
	fetcher := lab.public(netns.Link{}, "--bootstrap", one.addr(), "--bootstrap", two.addr())
	fetcher.awaitRoad(one, "tcp", false)
	fetcher.awaitRoad(two, "tcp", false)
	cut := false
	got := fetcher.fetch(pub.Magnet, layout, func(p api.Progress) {
		if !cut && p.Done > 2<<20 && p.Done < 10<<20 {
			cut = true
			one.place.Cut()
		}
	})
	if !cut {
		t.Fatal("the fetch was over before the link was cut")
	}
	if got.Sources[two.id()] == 0 {
		t.Errorf("the bytes came from %v", got.Sources)
	}
	testnet.Await(t, "the dead connection to be closed", func() bool { return !fetcher.peer(one).Connected })
}

// A fetch resumes after its only seeder was temporarily cut off.
func TestTransportsPartition(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	seed := lab.public(netns.Link{Rate: 4e6})
	layout := testnet.Image{Seed: 8, Layers: []int64{12 << 20}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	fetcher := lab.public(netns.Link{})
	cut := make(chan bool, 1)
	told := false
	fetched := make(chan api.Fetched, 1)
	go func() {
		defer close(fetched)
		fetched <- fetcher.fetch(pub.Magnet, layout, func(p api.Progress) {
			if !told && p.Done > 2<<20 && p.Done < 10<<20 {
				told = true
				seed.place.Cut()
				cut <- true
			}
		})
	}()
	select {
	case <-cut:
	case <-fetched:
		t.Fatal("the fetch was over before the link was cut")
	}
	testnet.Await(t, "the dead connection to be closed", func() bool { return !fetcher.peer(seed).Connected })
	seed.place.Heal()
	if got, ok := <-fetched; !ok || got.Digest != pub.Digest {
		t.Errorf("fetched %+v", got)
	}
}
