package peers

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestFirst(t *testing.T) {
	for _, tt := range []struct {
		name       string
		candidates []peer.ID
		sender     string
		err        error
		requests   int
		elapsed    time.Duration
	}{
		{"no candidates", nil, "", ErrNoCandidates, 0, 0},
		{"stops at the first holder", []peer.ID{"good", "slow"}, "good", nil, 1, roundTrip},
		{"failures cost no time", []peer.ID{"empty", "empty", "empty2", "good"}, "good", nil, 3, roundTrip},
		{"silence costs one delay", []peer.ID{"gone", "good"}, "good", nil, 2, HedgeDelay + roundTrip},
		{"a late response counts", []peer.ID{"slow", "empty"}, "slow", nil, 2, slowDelay},
		{"requests do not pile up", numbered("slow", 30), "slow0", nil, 5, slowDelay},
		{"all fail", []peer.ID{"gone", "empty"}, "", context.DeadlineExceeded, 2, QueryTimeout},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net, start := &fakeNetwork{}, time.Now()
				got, err := First(t.Context(), Hedge{Candidates: slices.Values(tt.candidates), Delay: HedgeDelay}, net.get)
				if got != tt.sender || !errors.Is(err, tt.err) {
					t.Errorf("First = %q, %v; want %q, %v", got, err, tt.sender, tt.err)
				}
				if len(net.asked) != tt.requests || time.Since(start) != tt.elapsed {
					t.Errorf("%d requests in %v, want %d in %v", len(net.asked), time.Since(start), tt.requests, tt.elapsed)
				}
			})
		})
	}
}

func TestFirstWaitsForLastCandidate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		found, complete := NewHolders(), make(chan struct{})
		time.AfterFunc(time.Minute, func() {
			found.Add("good")
			close(complete)
		})
		candidates := func(yield func(peer.ID) bool) { slices.Values(found.List())(yield) }
		if _, err := First(t.Context(), Hedge{Candidates: candidates, Complete: complete}, new(fakeNetwork).get); err != nil {
			t.Error(err)
		}
	})
}
