//go:build e2e

package network

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// An unconfigured node joins through the mainline DHT, and after a restart through its saved peers.
func TestFindTheNetwork(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	router := lab.findingNode("--mainline-dht", "--mainline-listen", "0.0.0.0:6881", "--find-peers=false")
	by := netip.AddrPortFrom(router.place.Addr, 6881).String()
	first := lab.findingNode("--mainline-bootstrap", by, "--mainline-dht=false")
	second := lab.findingNode("--mainline-bootstrap", by, "--mainline-dht=false")
	first.awaitWay("bittorrent", "called")
	second.awaitWay("bittorrent", "called")

	home, err := lab.Home(netns.Cone, netns.Link{Delay: 2 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	fresh := lab.run(home, "--find-peers", "--mainline-bootstrap", by, "--mainline-dht=false")
	fresh.awaitWay("bittorrent")
	t.Logf("in the network after %s", time.Since(began).Round(100*time.Millisecond))

	router.Stop()
	fresh.Stop()
	again := &roadNode{testnet.RunWithin(t, home.Within(), lab.bin, fresh.Home(), "--find-peers", "--mainline-bootstrap", by, "--mainline-dht=false"), home, lab, 0}
	again.awaitWay("known")
}

// findingNode starts a node in a public place that finds others as by default.
func (l *roadLab) findingNode(args ...string) *roadNode {
	l.t.Helper()
	p, err := l.Public(netns.Link{})
	if err == nil { // else the kernel asks for routers now and then
		err = p.Sysctl("net.ipv6.conf.all.disable_ipv6=1")
	}
	if err != nil {
		l.t.Fatal(err)
	}
	return l.run(p, append([]string{"--find-peers"}, args...)...)
}

func (n *roadNode) awaitWay(ways ...string) {
	n.lab.t.Helper()
	testnet.AwaitNil(n.lab.t, "a way into the network", func() error {
		s, err := n.Status(n.lab.t.Context())
		if err == nil && (s.Joined == "" || !strings.Contains(strings.Join(ways, " "), s.Joined)) {
			err = fmt.Errorf("it came by %q, with %d peers", s.Joined, s.Peers)
		}
		return err
	})
}

// A node that listens on loopback, or has discovery turned off, sends no packets.
func TestSilentNodes(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	dht := "11.200.0.1:6881" // what is sent there leaves the place, and reaches nobody
	quiet := map[string][]string{
		"on loopback":        {"--find-peers", "--peer", "/ip4/127.0.0.1/tcp/0"},
		"without find-peers": {"--find-peers=false"},
	}
	nodes := map[string]*roadNode{}
	for name, args := range quiet {
		nodes[name] = lab.findingNode(append(args, "--mainline-dht=false", "--mainline-bootstrap", dht)...)
	}
	loud := lab.findingNode("--mainline-dht=false", "--mainline-bootstrap", dht)
	testnet.Await(t, "the lookup of a node that does ask", func() bool { return loud.Log("rendezvous lookup finished") })
	if loud.place.Sent() == loud.before {
		t.Error("what leaves a place is not counted")
	}
	for name, n := range nodes {
		if sent := n.place.Sent() - n.before; sent != 0 {
			t.Errorf("%s: %d bytes were sent", name, sent)
		}
	}
}

// withinInternet runs the test once more in a public place of a lab, which has the addresses
// 11.PART.1.1 to 11.PART.N.1 too, for each part its N. It says whether this is that run.
func withinInternet(t *testing.T, parts map[int]int) bool {
	t.Helper()
	const mark = "DOCKCHAIN_INTERNET"
	if os.Getenv(mark) != "" {
		return true
	}
	lab := newRoadLab(t)
	p, err := lab.Public(netns.Link{})
	if err != nil {
		t.Fatal(err)
	}
	var script strings.Builder
	for part, n := range parts {
		for i := range n {
			fmt.Fprintf(&script, "addr add 11.%d.%d.1/32 dev lo\n", part, 1+i)
		}
	}
	file := filepath.Join(t.TempDir(), "addresses")
	if err := os.WriteFile(file, []byte(script.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := p.Command("ip", "-batch", file).CombinedOutput(); err != nil {
		t.Fatalf("giving addresses to a place: %v\n%s", err, out)
	}
	cmd := p.Command(os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.count=1", "-test.timeout=10m", "-test.v")
	cmd.Env = append(os.Environ(), mark+"=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("within the lab: %v\n%s", err, out)
	}
	t.Log(string(out))
	return false
}
