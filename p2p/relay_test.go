package p2p

import (
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
)

// Relay reservations are valid for a peer whose clock is two hours ahead, and libp2p lets one IP address hold many.
func TestRelayKeepsPlacesForFastClocks(t *testing.T) {
	t.Parallel()
	host := stranger(t)
	r, err := relay.New(host, relay.WithResources(relayResources(Config{})))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for i := range maxReservations / 2 {
		place, err := client.Reserve(t.Context(), stranger(t), peer.AddrInfo{ID: host.ID(), Addrs: host.Addrs()})
		if err != nil {
			t.Fatalf("place %d: %v", i+1, err)
		}
		if left := time.Until(place.Expiration); left < 2*time.Hour {
			t.Fatalf("a place is kept for %v", left)
		}
	}
}
