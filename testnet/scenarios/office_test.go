package scenarios

import (
	"context"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

func TestOfficeLearnsOfRevocationAfterOutage(t *testing.T) {
	t.Parallel()
	t.Run("default", func(t *testing.T) { sim.Run(t, func(t *sim.T) { officeOutage(t, "10.1.0.", true) }) })
	t.Run("no-discovery", func(t *testing.T) { sim.Run(t, func(t *sim.T) { officeOutage(t, "11.1.0.", false) }) })
}

// officeOutage cuts five neighbours off for ten minutes, during which an author revokes an image that they hold.
func officeOutage(t *sim.T, subnet string, findPeers bool) {
	hosts := []*simnet.Host{t.Network.AddHost("11.0.0.1", simnet.Link{Latency: 20 * time.Millisecond})}
	for i := range 5 {
		hosts = append(hosts, t.Network.AddHost(fmt.Sprint(subnet, i+1), simnet.Link{Latency: time.Millisecond}))
	}
	nodes := testnet.New(t, len(hosts)).Configure(func(i int, cfg *node.Config) {
		cfg.Sockets, cfg.Peer = silentUDP{hosts[i]}, []string{fmt.Sprintf("/ip4/%s/tcp/4747", hosts[i].IP())}
		cfg.Network, cfg.FindPeers, cfg.MainlineBootstrap = "public", findPeers, []string{"192.0.2.1:6881"}
		if i == 0 {
			cfg.Sockets = neverDials{silentUDP{hosts[i]}}
		}
	}).Start().Connect().Nodes()
	author, office := nodes[0], nodes[1:]
	app := author.Publish("app:1", testnet.Image{Seed: 1, Layers: []int64{100}})
	for _, n := range office {
		n.Fetch(app.Magnet)
	}
	verify := func(n *testnet.Node) (isAccepted, onlyNeighbours bool) {
		v, err := n.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: app.Author + "/app:1"}, nil)
		return err == nil && v.Verdict.Accepted, strings.Contains(fmt.Sprint(v.Verdict.Reasons), "Only neighbours")
	}
	if isAccepted, onlyNeighbours := verify(office[0]); !isAccepted || onlyNeighbours {
		t.Errorf("online: accepted %t, only neighbours %t", isAccepted, onlyNeighbours)
	}

	heal := t.Network.Partition(hosts[:1], hosts[1:])
	time.Sleep(5 * time.Minute)
	if _, err := author.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}); err != nil {
		t.Fatal(err)
	}
	if isAccepted, onlyNeighbours := verify(office[0]); !isAccepted || onlyNeighbours != findPeers {
		t.Errorf("cut off: accepted %t, only neighbours %t", isAccepted, onlyNeighbours)
	}
	time.Sleep(5 * time.Minute)
	heal()

	healed := time.Now()
	want, err := author.Primary().Ledger.Head(author.Primary().Me.ID)
	if err != nil {
		t.Fatal(err)
	}
	hasRevocation := func(n *testnet.Node) bool { // unlike verify, this asks nobody
		head, err := n.Primary().Ledger.Head(author.Primary().Me.ID)
		return err == nil && head.Size >= want.Size
	}
	for _, n := range office {
		for !hasRevocation(n) {
			if time.Since(healed) > 6*time.Minute {
				t.Fatalf("%s has not learned of the revocation", n)
			}
			time.Sleep(time.Second)
		}
	}
	t.Logf("the office learned of the revocation after %s", time.Since(healed))
	if isAccepted, _ := verify(office[0]); isAccepted {
		t.Error("the revoked image is accepted")
	}
}

// A server calls a member that has stayed for long, but not a job that only visited.
func TestLastingMemberIsNoVisitor(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			host := t.Network.AddHost(fmt.Sprintf("11.0.%d.1", i), simnet.Link{Latency: time.Millisecond})
			cfg.Sockets, cfg.Peer = host, []string{fmt.Sprintf("/ip4/%s/tcp/4747", host.IP())}
		}).Start().Connect().Nodes()
		for _, want := range []bool{true, false} {
			time.Sleep(20 * time.Minute)
			saved, err := nodes[0].Primary().Store.Peers()
			if err != nil || len(saved) != 1 || *saved[0].Visitor != want {
				t.Fatalf("saved peers: %+v, %v; want a visitor: %t", saved, err, want)
			}
		}
	})
}

// neverDials is a machine that cannot call the office, as if that were behind NAT.
type neverDials struct{ silentUDP }

func (neverDials) Dial(context.Context, net.Dialer, string, string) (net.Conn, error) {
	return nil, syscall.EHOSTUNREACH
}

// silentUDP is a machine whose UDP sockets send and receive nothing, so that BitTorrent's DHT never answers.
type silentUDP struct{ *simnet.Host }

func (silentUDP) ListenPacket(_, _ string) (net.PacketConn, error) {
	c, _ := net.Pipe()
	return silentConn{c}, nil
}

type silentConn struct{ net.Conn }

func (silentConn) LocalAddr() net.Addr                       { return &net.UDPAddr{IP: net.IPv4zero, Port: 6881} }
func (silentConn) WriteTo(b []byte, _ net.Addr) (int, error) { return len(b), nil }

func (c silentConn) ReadFrom(b []byte) (int, net.Addr, error) {
	n, err := c.Read(b)
	return n, nil, err
}
