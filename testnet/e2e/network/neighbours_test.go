//go:build e2e

package network

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/discovery/mdns"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// oldService is what nodes of the network "public" look for.
const oldService = "_dc-efa1f375d7._udp"

// Nodes on a LAN discover each other and peers that use libp2p's mDNS, as the first release did, also after their
// addresses change.
func TestNeighbours(t *testing.T) {
	t.Parallel()
	if os.Getenv("DOCKCHAIN_TEST_ROLE") == "old neighbour" {
		playOldNeighbour(t)
		return
	}
	lab := newRoadLab(t)
	place := func(p *netns.Place, err error) *netns.Place {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	first := place(lab.Home(netns.Cone, netns.Link{}))
	a := lab.run(first, "--mdns")
	b := lab.run(place(first.Neighbour()), "--mdns")
	old := startOldNeighbour(t, place(first.Neighbour()))
	near := func(n *roadNode, id, ip string) {
		t.Helper()
		testnet.AwaitNil(t, n.place.Inside.String()+" to have a neighbour at "+ip, func() error {
			peers, err := n.Peers(t.Context())
			for _, p := range peers {
				if p.ID == id && slices.ContainsFunc(p.Addrs, func(a string) bool { return strings.HasPrefix(a, "/ip4/"+ip+"/") }) {
					return nil
				}
			}
			return fmt.Errorf("%+v, %v", peers, err)
		})
	}
	near(a, b.id(), b.place.Inside.String())
	near(a, old, "192.168.1.4")
	near(b, old, "192.168.1.4")

	for i, n := range []*roadNode{a, b} {
		for _, args := range []string{
			"link set eth0 down", "addr flush dev eth0", fmt.Sprintf("addr add 10.9.0.%d/24 dev eth0", i+1), "link set eth0 up",
		} {
			if out, err := n.place.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
				t.Fatalf("ip %s: %v: %s", args, err, out)
			}
		}
	}
	near(a, b.id(), "10.9.0.2")
	near(b, a.id(), "10.9.0.1")
}

// startOldNeighbour has this test play in a place until it ends, and gives the peer id.
func startOldNeighbour(t *testing.T, p *netns.Place) string {
	t.Helper()
	line := append(p.Within(), os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.timeout", "10m")
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = append(os.Environ(), "DOCKCHAIN_TEST_ROLE=old neighbour")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	var id string
	if _, err := fmt.Fscan(out, &id); err != nil {
		t.Fatal(err)
	}
	return id
}

type meets struct{ host.Host }

// HandlePeerFound connects, as nodes did.
func (m meets) HandlePeerFound(info peer.AddrInfo) { _ = m.Connect(context.Background(), info) }

func playOldNeighbour(t *testing.T) {
	h, err := libp2p.New(libp2p.ListenAddrStrings("/ip4/0.0.0.0/tcp/4747"))
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	h.Network().Notify(&network.NotifyBundle{})
	if err := mdns.NewMdnsService(h, oldService, meets{h}).Start(); err != nil {
		t.Fatal(err)
	}
	fmt.Println(h.ID())
	<-t.Context().Done()
}
