//go:build e2e

package network

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// The addresses of the parts in the simulated internet.
const (
	routersPart, membersPart, besiegedPart, liarsPart, freshPart = 1, 2, 3, 4, 5

	meetingNodes = 12 // of the DHT
)

func addrOf(part, i int) string { return fmt.Sprintf("11.%d.%d.1", part, 1+i) }

func partOf(addr netip.Addr) int { return int(addr.As4()[1]) }

// Among 12 DHT nodes and 20 members, a new node finds members even if 90 % of the addresses belong to others, which it
// retries only with a backoff. Different networks stay apart.
func TestFindMembers(t *testing.T) {
	t.Parallel()
	const members, besieged, liars = 20, 5, 45
	if !withinInternet(t, map[int]int{routersPart: meetingNodes, membersPart: members, besiegedPart: besieged, liarsPart: liars, freshPart: 2}) {
		return
	}
	for i := range meetingNodes {
		startSwarm(t, swarm.Config{DHT: true, DHTListen: addrOf(routersPart, i) + ":6881", DHTBootstrap: meetingRouters(i)})
	}
	var open, other []*p2p.Host
	for i := range members {
		open = append(open, startMember(t, "open", addrOf(membersPart, i)))
	}
	for i := range besieged {
		other = append(other, startMember(t, "besieged", addrOf(besiegedPart, i)))
	}
	for i, h := range append(open, other...) {
		testnet.Await(t, fmt.Sprintf("member %d to be among others", i), func() bool { return countMembers(h) > 0 })
	}
	awaitMembers(t, "open", addrOf(freshPart, 0))

	knocks := make([]atomic.Int64, liars)
	for i := range liars {
		standBy(t, i, &knocks[i])
	}
	began := time.Now()
	awaitMembers(t, "besieged", addrOf(freshPart, 1))
	bothered, allowed := 0, int64(1)
	for delay := 2 * time.Second; time.Since(began) > delay; delay *= 4 {
		allowed++
	}
	for i := range knocks {
		if n := knocks[i].Load(); n > allowed {
			t.Errorf("liar %d was dialled %d times, want at most %d", i, n, allowed)
		} else if n > 0 {
			bothered++
		}
	}
	t.Logf("%d of %d who are no members were dialled", bothered, liars)
	for _, h := range open {
		for _, p := range h.Peers() {
			for _, o := range other {
				if p.ID == o.ID() {
					t.Error("members of two networks met")
				}
			}
		}
	}
}

func meetingRouters(i int) []string {
	return []string{addrOf(routersPart, (i+1)%meetingNodes) + ":6881", addrOf(routersPart, (i+5)%meetingNodes) + ":6881"}
}

func startSwarm(t *testing.T, cfg swarm.Config) *swarm.Swarm {
	t.Helper()
	s, err := swarm.New(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	runUntilEnd(t, s.Run, s.Close)
	return s
}

// runUntilEnd runs something until the end of the test.
func runUntilEnd(t *testing.T, run func(context.Context) error, end func() error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-ended
		if err := end(); err != nil {
			t.Error(err)
		}
	})
}

// startMember starts a node's end of the network, without the rest of the node.
func startMember(t *testing.T, network, ip string) *p2p.Host {
	t.Helper()
	key, err := p2p.LoadOrCreateKey(filepath.Join(t.TempDir(), "key"))
	if err != nil {
		t.Fatal(err)
	}
	s := startSwarm(t, swarm.Config{AskDHT: true, DHTListen: ip + ":6881", DHTBootstrap: meetingRouters(int(netip.MustParseAddr(ip).As4()[2]))})
	h, err := p2p.New(p2p.Config{
		Network: network, Key: key, Listen: []string{"/ip4/" + ip + "/tcp/4747"},
		Find: func(ctx context.Context, at p2p.Rendezvous, port uint16, heard func(netip.AddrPort)) error {
			return s.AskMainline(ctx, at, port, func(addr netip.AddrPort) {
				// On one machine all are neighbours, so members keep searching. They must call no liar or fresh node.
				if part := partOf(netip.MustParseAddr(ip)); part == freshPart || part == partOf(addr.Addr()) {
					heard(addr)
				}
			})
		},
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	runUntilEnd(t, h.Run, h.Close)
	return h
}

func countMembers(h *p2p.Host) (n int) {
	for _, p := range h.Peers() {
		if p.Member {
			n++
		}
	}
	return n
}

// awaitMembers starts a fresh node and waits until it has four members.
func awaitMembers(t *testing.T, network, ip string) {
	t.Helper()
	began := time.Now()
	h := startMember(t, network, ip)
	testnet.Await(t, "a fresh node to have four members", func() bool { return countMembers(h) >= 4 })
	t.Logf("%s: four members after %s, the first by %s", network, time.Since(began).Round(100*time.Millisecond), h.CameBy())
	if h.CameBy() != p2p.ByBitTorrent && h.CameBy() != p2p.ByCall {
		t.Errorf("it came by %s", h.CameBy())
	}
}

// standBy has somebody who is no member at an address that is told for the besieged network:
// who says nothing, who speaks HTTP, and who hangs up.
func standBy(t *testing.T, i int, knocks *atomic.Int64) {
	t.Helper()
	ip := addrOf(liarsPart, i)
	l, err := net.Listen("tcp", ip+":4747")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			knocks.Add(1)
			switch i % 3 {
			case 0: // says nothing, and holds on
				continue
			case 1:
				fmt.Fprint(c, "HTTP/1.1 400 Bad Request\r\n\r\n")
			}
			_ = c.Close()
		}
	}()
	key := p2p.RendezvousOf("besieged", time.Now())
	for r := range meetingNodes {
		testnet.AwaitNil(t, "a lie to be taken", func() error { return lie(ip, addrOf(routersPart, r)+":6881", key) })
	}
}

// lie announces an address to a node of the DHT (BEP 5).
func lie(ip, to string, key p2p.Rendezvous) error {
	c, err := (&net.Dialer{LocalAddr: &net.UDPAddr{IP: net.ParseIP(ip), Port: 6881}}).Dial("udp", to)
	if err != nil {
		return err
	}
	defer c.Close()
	ask := func(query string) ([]byte, error) {
		answer := make([]byte, 4096)
		if _, err := c.Write([]byte(query)); err != nil {
			return nil, err
		}
		_ = c.SetReadDeadline(time.Now().Add(time.Second))
		n, err := c.Read(answer)
		return answer[:n], err
	}
	id := fmt.Sprintf("%-20s", ip)
	got, err := ask("d1:ad2:id20:" + id + "9:info_hash20:" + string(key[:]) + "e1:q9:get_peers1:t2:aa1:y1:qe")
	if err != nil {
		return err
	}
	_, rest, found := bytes.Cut(got, []byte("5:token20:"))
	if !found || len(rest) < 20 {
		return fmt.Errorf("no token in %q", got)
	}
	_, err = ask("d1:ad2:id20:" + id + "9:info_hash20:" + string(key[:]) + "4:porti4747e5:token20:" + string(rest[:20]) + "e1:q13:announce_peer1:t2:ab1:y1:qe")
	return err
}
