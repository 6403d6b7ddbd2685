package scenarios

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

const pinnedTag = "alice.example/app:stable"

// movePinnedTag has Bob pin a tag under Alice's domain, which she then moves.
func movePinnedTag(t *sim.T) (l *fixture.ClaimLab, pinned, current api.Published) {
	l = fixture.NewClaimLab(t)
	pinned = l.Alice.Publish("app:stable", fixture.TinyImage(4611))
	l.Prove(l.Alice, "alice.example")
	pin(t, l.Bob, api.PinRequest{Target: pinnedTag})
	current = l.Alice.Publish("app:stable", fixture.TinyImage(4612))
	fixture.AwaitLogApplied(t, l.Bob, l.Alice)
	return l, pinned, current
}

func wantPinnedTagSafe(t *sim.T, l *fixture.ClaimLab, want bool) {
	t.Helper()
	f, err := fixture.APIOf(l.Bob).Forecast(t.Context(), api.ForecastRequest{Images: []string{pinnedTag}})
	if isSafe := len(f.Safe) == 1; err != nil || isSafe != want {
		t.Errorf("the forecast is %+v, %v; want safe: %t", f, err, want)
	}
}

func TestMovedPinnedTagInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l, pinned, current := movePinnedTag(t)
		wantPull := func(when, want string, isOld bool) {
			t.Helper()
			got, err := fixture.NewPuller(t, l.Bob).Request(transfers.PullRequest{Target: pinnedTag, Peek: true})
			if err != nil || got.Root.Digest.String() != want || strings.Contains(got.Old(), current.Digest) != isOld {
				t.Fatalf("%s, the pull gives %+v, %v; want %s, with a warning: %t", when, got, err, want, isOld)
			}
		}
		wantPinnedTagSafe(t, l, true)
		l.Alice.Stop()
		wantPull("in an outage", pinned.Digest, true)

		l.Alice.Start().Connect(l.Bob)
		wantPull("after the outage", current.Digest, false)
		l.Alice.Stop()
		wantPull("with only the new manifest", pinned.Digest, true)

		l.Alice.Start().Connect(l.Bob)
		l.Bob.Fetch(pinnedTag)
		l.Alice.Stop()
		wantPull("with the new release", current.Digest, false)
	})
}

func TestRevocationEndsFallbackToPin(t *testing.T) {
	for _, revoked := range []string{"pinned", "current"} {
		t.Run(revoked, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l, pinned, current := movePinnedTag(t)
				if revoked == "pinned" {
					revoke(t, l.Alice, pinned.Digest)
				} else {
					revoke(t, l.Alice, current.Digest)
				}
				fixture.AwaitLogApplied(t, l.Bob, l.Alice)
				l.Alice.Stop()
				wantPinnedTagSafe(t, l, false)
				got, err := fixture.NewPuller(t, l.Bob).Try(pinnedTag)
				if err == nil || (revoked == "current" && !errors.Is(err, api.ErrRejected)) {
					t.Errorf("the pull gives %+v, %v; want it refused", got, err)
				}
			})
		})
	}
}
