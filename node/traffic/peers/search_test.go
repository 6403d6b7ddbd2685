package peers

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestEachPeerSkipsGonePeers(t *testing.T) {
	gone := numbered("gone", MaxConnectedQueries-1)
	for _, tt := range []struct {
		name                 string
		connected, providers []peer.ID
		elapsed              time.Duration
	}{
		{"connected", []peer.ID{"good"}, gone, roundTrip},
		{"after gone providers", nil, append(gone, "good"), 2 * roundTrip},
		{"after dead connections", append(gone, "good"), nil, 2 * roundTrip},
		{"a provider after dead connections", gone, []peer.ID{"good"}, 2 * roundTrip},
		{"connects during the lookup", nil, gone, LookupInterval + roundTrip},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net, start := &fakeNetwork{connected: tt.connected, providers: tt.providers}, time.Now()
				time.AfterFunc(LookupInterval/2, func() { net.connect("good2") })
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				net.peers().EachPeer(ctx, nil, func(p peer.ID) {
					if _, err := net.get(ctx, p); err == nil {
						cancel()
					}
				}, nil)
				if got := time.Since(start); got != tt.elapsed {
					t.Errorf("took %v, want %v", got, tt.elapsed)
				}
			})
		})
	}
}

func TestEachPeerEndsDespiteGoneProviders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := &fakeNetwork{providers: numbered("gone", MaxProviders)}
		ctx, cancel := context.WithTimeout(t.Context(), 2*QueryTimeout)
		defer cancel()
		net.peers().EachPeer(ctx, nil, func(p peer.ID) { t.Errorf("asked %#v", p) }, func() bool { return true })
		if ctx.Err() != nil {
			t.Error("the search ran until its timeout")
		}
	})
}
