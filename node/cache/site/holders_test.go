package site

import (
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestHoldersOf(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		isConnected, isCooling, isBanned bool
	}{
		"connected":              {isConnected: true},
		"in a cooldown":          {isConnected: true, isCooling: true},
		"banned":                 {isConnected: true, isBanned: true},
		"known only to trackers": {},
		"banned, and tracked":    {isBanned: true},
	} {
		t.Run(name, func(t *testing.T) {
			seeds(t, 1, func(t *testing.T, seed uint64) {
				v := newSimulatedSite(t, seed, 160, 70_000)
				all := v.ranked(v.blobKey())[maxTrackersTried:]
				holder := all[0]
				if tc.isConnected {
					holder.hold()
				} else if err := holder.pull(); err != nil {
					t.Fatal(err)
				}
				site := all[slices.IndexFunc(all, func(m *simulatedNode) bool {
					return m != holder && m.site.IsMember(holder.id) == tc.isConnected
				})].site
				want := []peer.ID{holder.id}
				if tc.isCooling {
					site.health.skipFor(holder.id, time.Hour)
				}
				if tc.isBanned {
					site.health.markCorrupt(holder.id, time.Hour)
					want = nil
				}
				if got := site.HoldersOf(t.Context(), "quay.io/org/app", v.blob.Digest, nil); !slices.Equal(got, want) {
					t.Errorf("holders = %v, want %v", got, want)
				}
				time.Sleep(time.Minute) // answers that are under way
			})
		})
	}
}
