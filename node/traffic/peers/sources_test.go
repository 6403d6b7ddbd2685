package peers

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// However many holders have left, they cost at most the round trip of a ping.
func TestSourcesSkipGoneHolders(t *testing.T) {
	all := append(numbered("gone", 20), "good")
	for _, tt := range []struct {
		name      string
		connected []peer.ID
		requests  int
		elapsed   time.Duration
	}{
		{"a connected holder is asked at once", []peer.ID{"empty", "good"}, 1, roundTrip},
		{"the others are dialled in parallel", nil, 1, 2 * roundTrip},
		{"gone holders look connected", all, 2, 2 * roundTrip},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net, start := &fakeNetwork{connected: tt.connected}, time.Now()
				s := net.peers().NewSources(t.Context())
				for _, p := range all {
					s.Add(p)
				}
				hedge, release := s.Hedge(s.All, HedgeDelay)
				defer release()
				hedge.Complete = t.Context().Done()
				_, err := First(t.Context(), hedge, net.get)
				s.Close()
				if err != nil || len(net.asked) != tt.requests || time.Since(start) != tt.elapsed {
					t.Errorf("error %v, %d requests in %v; want %d in %v",
						err, len(net.asked), time.Since(start), tt.requests, tt.elapsed)
				}
			})
		})
	}
}

func TestSourcesOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := &fakeNetwork{
			connected: []peer.ID{"stranger", "gone1"},
			providers: []peer.ID{"self", "gone1", "gone2", "slow", "empty", "good"},
		}
		ps := net.peers()
		ps.Reward("good", 1<<20, roundTrip)
		ps.Reward("gone1", 1<<30, roundTrip)
		s := ps.NewSources(t.Context())
		defer s.Close()
		s.Lookup(t.Context(), nil)
		s.Prefer("sender")
		want := []peer.ID{"sender", "good", "empty", "slow", "gone1", "stranger"}
		if got := s.All(); !slices.Equal(got, want) {
			t.Errorf("All = %#v, want %#v", got, want)
		}
	})
}

func TestSourcesAcceptReturningHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := &fakeNetwork{}
		s := net.peers().NewSources(t.Context())
		defer s.Close()
		s.Add("gone")
		s.pings.Wait()
		net.connect("gone")
		if s.Add("gone"); len(s.Holders()) != 1 {
			t.Error("the holder is still ignored")
		}
	})
}
