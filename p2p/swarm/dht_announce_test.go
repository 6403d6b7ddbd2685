package swarm

import (
	"net/netip"
	"slices"
	"testing"
)

func TestAnnounceMainlineKeepsVersionsApart(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	router := tn.node("router", onMainline("127.0.0.1:9"))
	n := tn.node("node", func(c *Config) {
		c.DHTListen, c.AskDHT, c.DHTBootstrap = "127.0.0.1:0", true, []string{router.dht.server.Addr().String()}
	})
	key := [20]byte{1}
	await(t, "an announcement", func() bool { return n.AnnounceMainline(t.Context(), key, 4004, 6006) == nil })
	if err := n.AnnounceMainline(t.Context(), key, 0, 6006); err == nil {
		t.Error("the IPv6 port was announced over IPv4")
	}
	await(t, "the IPv4 port", func() bool {
		var ports []uint16
		err := n.AskMainline(t.Context(), key, 0, func(at netip.AddrPort) { ports = append(ports, at.Port()) })
		return err == nil && slices.Equal(ports, []uint16{4004})
	})
}
