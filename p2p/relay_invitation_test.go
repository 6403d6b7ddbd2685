package p2p

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestMissingVersion(t *testing.T) {
	t.Parallel()
	const v4, v6, lan = "/ip4/11.0.0.1/tcp/1 ", "/ip6/2a11::1/tcp/1 ", "/ip4/10.0.0.1/tcp/1 "
	for _, tt := range []struct {
		own   ipVersions
		addrs string
		want  ipVersions
	}{
		{ipV4, v6, ipV6},
		{ipV6, v4, ipV4},
		{ipV4, lan + v6 + testRelay, ipV6},
		{ipV6, lan + testRelay, ipV4},
		{ipV4, lan + testRelay, 0},
		{ipV4, v4 + v6, 0},
		{ipV6, v4 + v6, ipV4},
		{ipV4 | ipV6, v6, 0},
		{ipV6, lan, 0},
		{0, v6, 0},
	} {
		if got := missingVersion(tt.own, multiaddrs(tt.addrs)); got != tt.want {
			t.Errorf("from %d to %s: %d, want %d", tt.own, tt.addrs, got, tt.want)
		}
	}
}

func TestInvitedPeersTakeNoSlots(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newRelaySlots()
		// want lets many peers at one IP reserve, each after an invited one.
		want := func(ip string, slots int) {
			t.Helper()
			got := 0
			for i := range maxReservations {
				id := peer.ID(fmt.Sprint(ip, "/", i))
				done := s.invite("invited " + id)
				if !s.reserve("invited "+id, netip.MustParseAddr(ip)) {
					t.Fatal("an invited peer was refused")
				}
				done()
				if s.reserve(id, netip.MustParseAddr(ip)) {
					got++
				}
			}
			if got != slots || len(s.invited) != 0 {
				t.Errorf("%s has %d slots, want %d; %d invitations are left", ip, got, slots, len(s.invited))
			}
		}
		want("11.0.0.1", maxReservations/2)
		want("11.0.0.2", maxReservations/2)
		want("11.0.0.3", 0)
		want("11.0.0.1", maxReservations/2) // renewals
		s.release("11.0.0.1/0")
		want("11.0.0.3", 1)
		time.Sleep(reservationTTL + time.Second)
		want("11.0.0.3", maxReservations/2)
	})
}
