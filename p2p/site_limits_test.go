package p2p

import (
	"fmt"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"
)

// Many nodes may share one address. The test uses the host's resource manager directly and opens no sockets.
func TestSites(t *testing.T) {
	t.Parallel()
	const nodes = 40
	for name, from := range map[string]string{
		"NAT":                   "/ip4/203.0.113.5/tcp/%d",
		"container host":        "/ip4/172.17.0.1/tcp/%d",
		"IPv6 of one network":   "/ip6/2001:db8:1:2::%x/tcp/4747",
		"IPv6 of a site":        "/ip6/2001:db8:1:%x::1/tcp/4747",
		"IPv6 of the local net": "/ip6/fd00:1:2:3::%x/tcp/4747",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, err := newLimits(Config{}.withDefaults(), []protocol.ID{"raw"})
			if err != nil {
				t.Fatal(err)
			}
			defer m.Close()
			for i := range nodes {
				for range 2 { // by TCP and QUIC; the second is given up
					c, err := m.OpenConnection(network.DirInbound, true, ma.StringCast(fmt.Sprintf(from, 100+i)))
					if err != nil {
						t.Fatalf("node %d is refused: %v", i+1, err)
					}
					if i%2 == 1 {
						c.Done()
					}
				}
			}
		})
	}
}

// One address cannot use up all connections.
func TestOneSiteLeavesRoom(t *testing.T) {
	t.Parallel()
	cfg := Config{}.withDefaults()
	m, err := newLimits(cfg, []protocol.ID{"raw"})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	open := func(from string) error {
		c, err := m.OpenConnection(network.DirInbound, true, ma.StringCast(from))
		if err == nil {
			err = c.SetPeer(peer.ID(from)) // as soon as it said who it is
		}
		return err
	}
	n := 0
	for open(fmt.Sprintf("/ip4/203.0.113.5/tcp/%d", 1000+n)) == nil {
		n++
	}
	if want := siteShare(connLimit(cfg)); n != want {
		t.Errorf("one address gets %d connections, want %d", n, want)
	}
	if err := open("/ip4/203.0.113.6/tcp/4747"); err != nil {
		t.Errorf("another address: %v", err)
	}
}
