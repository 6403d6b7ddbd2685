//go:build e2e

package network

import (
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/p2p/swarm"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// An uplink is how a machine is connected to the internet.
type uplink string

const (
	publicBoth   uplink = "both"
	publicIPv4   uplink = "ipv4"
	publicIPv6   uplink = "ipv6"
	coneNAT      uplink = "nat"
	natAndIPv6   uplink = "nat6" // IPv6 is behind the router's firewall
	symmetricNAT uplink = "symmetric"
	officeOfFive uplink = "office"
)

// A route is how an image gets from its author to a reader.
type route int

const (
	direct  route = iota
	relayed       // through the server
)

// pairRoutes has a row for each author. Its columns are the readers, in the order of the rows.
var pairRoutes = []struct {
	uplink uplink
	to     [6]route
}{
	{publicIPv4, [...]route{direct, relayed, direct, direct, direct, direct}},
	{publicIPv6, [...]route{relayed, direct, relayed, direct, relayed, relayed}},
	{coneNAT, [...]route{direct, relayed, direct, direct, relayed, direct}},
	{natAndIPv6, [...]route{direct, direct, direct, direct, relayed, direct}},
	{symmetricNAT, [...]route{direct, relayed, relayed, relayed, relayed, relayed}},
	{officeOfFive, [...]route{direct, relayed, direct, direct, relayed, direct}},
}

// A nodePair is one cell of pairRoutes.
type nodePair struct {
	author, reader uplink
	want           route
	released       string // the role that runs oldProgram, or "none"
}

// nodePairs returns a sample. The nightly run has every pair, and the sample also with a released node in each role.
func nodePairs() (pairs []nodePair) {
	sample := [][2]uplink{{publicIPv6, publicIPv4}, {natAndIPv6, coneNAT}, {symmetricNAT, symmetricNAT}}
	for _, row := range pairRoutes {
		for column, want := range row.to {
			author, reader := row.uplink, pairRoutes[column].uplink
			isSample := slices.Contains(sample, [2]uplink{author, reader})
			if testenv.Nightly() || isSample {
				pairs = append(pairs, nodePair{author, reader, want, "none"})
			}
			if testenv.Nightly() && isSample {
				for _, role := range []string{"author", "reader", "server"} {
					pairs = append(pairs, nodePair{author, reader, want, role})
				}
			}
		}
	}
	return pairs
}

// Any two nodes with default settings find each other through one server, and exchange releases and revocations.
// Each pair has its own lab, because other nodes could relay or connect the two in advance.
func TestEveryPair(t *testing.T) {
	t.Parallel()
	for _, p := range nodePairs() {
		t.Run(fmt.Sprintf("released=%s/%s-to-%s", p.released, p.author, p.reader), func(t *testing.T) {
			t.Parallel()
			p.test(t)
		})
	}
}

func (p nodePair) test(t *testing.T) {
	program := func(role string) string {
		if role == p.released {
			return oldProgram(t)
		}
		return fixture.Program(t)
	}
	lab := newPairLab(t)
	server := lab.start(program("server"), publicBoth)
	author, reader := lab.start(program("author"), p.author), lab.start(program("reader"), p.reader)
	testnet.Await(t, "both nodes to find the server", func() bool {
		return author.peer(server).Connected && reader.peer(server).Connected
	})
	deliver := func(name string, size int64) smallRelease {
		layout := testnet.Image{Seed: uint64(size), Layers: []int64{size}}.Lay(t)
		pub := author.publish(name, layout)
		release := smallRelease{pub.Author, name, layout}
		reader.awaitFound(release)
		reader.fetch(pub.Magnet, layout, nil)
		return release
	}

	// A fetch uses the relay while hole punching is slow, as on a busy machine. So only the second one is measured.
	deliver("first:1", 1000)
	wantDirect := p.want == direct
	testnet.AwaitNil(t, "the reader to report the route", func() error {
		if got := reader.peer(author); !got.Connected || (got.Road != "relay") != wantDirect {
			return fmt.Errorf("the author is %+v", got)
		}
		return nil
	})
	const size = 1 << 20
	before := server.place.Sent()
	release := deliver("second:1", size)
	if sent := server.place.Sent() - before; (sent < size) != wantDirect {
		t.Errorf("the server sent %d bytes during a fetch of %d; want direct: %t", sent, size, wantDirect)
	}
	author.revoke(release, reader)
}

// A pairLab is an internet with a BitTorrent DHT for each IP version.
type pairLab struct {
	*roadLab
	args []string // restores the defaults that the harness turns off, and names the DHT's routers
}

func newPairLab(t *testing.T) *pairLab {
	l := &pairLab{newRoadLab(t), []string{"--find-peers", "--mdns", "--port-mapping", "--bittorrent", ":4748"}}
	place := l.newPlace(publicBoth)
	for _, ip := range []netip.Addr{place.Addr, place.Addr6()} {
		at := netip.AddrPortFrom(ip, 6881).String()
		cfg := swarm.Config{DHT: true, DHTListen: at, DHTBootstrap: []string{at}}
		var router *swarm.Swarm
		l.must(place.Do(func() (err error) {
			router, err = swarm.New(cfg, slog.New(slog.DiscardHandler))
			return err
		}))
		runUntilEnd(t, router.Run, router.Close)
		l.args = append(l.args, "--mainline-bootstrap", at)
	}
	return l
}

func (l *pairLab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *pairLab) newPlace(u uplink) (p *netns.Place) {
	link := netns.Link{Delay: 2 * time.Millisecond}
	var err error
	switch u {
	case publicBoth, publicIPv4, publicIPv6:
		p, err = l.Public(link)
	case symmetricNAT:
		p, err = l.Home(netns.Symmetric, link)
	default:
		p, err = l.Home(netns.Cone, link)
	}
	l.must(err)
	if u == publicBoth || u == publicIPv6 || u == natAndIPv6 {
		l.must(p.AddIPv6())
	}
	if u == publicIPv6 {
		l.must(p.RemoveIPv4())
	}
	return p
}

// start runs program behind a new uplink. In an office, it starts five nodes together and returns one of them.
func (l *pairLab) start(program string, u uplink) *roadNode {
	places := []*netns.Place{l.newPlace(u)}
	for u == officeOfFive && len(places) < 5 {
		p, err := places[0].Neighbour()
		l.must(err)
		places = append(places, p)
	}
	var nodes []*roadNode
	for _, p := range places {
		process := testnet.LaunchWithin(l.t, p.WithinResolving(os.DevNull), program, testnet.Home(l.t), l.args...)
		nodes = append(nodes, &roadNode{Process: process, place: p, lab: l.roadLab})
	}
	for _, n := range nodes {
		n.AwaitReady()
	}
	return nodes[0]
}
