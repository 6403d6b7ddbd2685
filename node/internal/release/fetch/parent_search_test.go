package fetch

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
)

func TestParentSearch(t *testing.T) {
	const rtt = 50 * time.Millisecond
	for _, tt := range []struct {
		name             string
		releases, parent int // parent is -1 if the manifest does not exist
		mapDelay, limit  time.Duration
		isChecked        bool
	}{
		{"recent", 1000, 3, rtt, rtt, false},
		{"old", 1000, 999, rtt, 125 * rtt, true},
		{"old, cached maps", 1000, recentParents, 0, rtt, true},
		{"absent from a small repository", recentParents, -1, rtt, 32 * rtt, false},
		{"absent", 1000, -1, rtt, 32 * rtt, true},
		{"absent, cached maps", 1000, -1, 0, minExistenceWait, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var all []*ledger.Release
				for range tt.releases {
					all = append(all, &ledger.Release{})
				}
				start, isChecked := time.Now(), false
				found := parentSearch{
					isParent: func(ctx context.Context, r *ledger.Release) bool {
						return retry.Sleep(ctx, tt.mapDelay) && slices.Index(all, r) == tt.parent
					},
					exists: func(ctx context.Context) bool {
						isChecked = true
						if tt.parent < 0 {
							<-ctx.Done() // a peer is silent
						}
						return retry.Sleep(ctx, rtt)
					},
				}.run(t.Context(), all)
				got, took := slices.Index(all, found), time.Since(start)
				if got != tt.parent || took > tt.limit || isChecked != tt.isChecked {
					t.Errorf("found %d in %v, checked existence: %t; want %+v", got, took, isChecked, tt)
				}
			})
		})
	}
}
