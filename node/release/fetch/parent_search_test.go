package fetch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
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
		{"absent, cached maps", 1000, -1, 0, rtt, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var all []*ledger.Release
				for range tt.releases {
					all = append(all, &ledger.Release{})
				}
				start, isChecked := time.Now(), false
				found, err := parentSearch{
					isParent: func(ctx context.Context, r *ledger.Release) bool {
						return retry.Sleep(ctx, tt.mapDelay) && slices.Index(all, r) == tt.parent
					},
					exists: func(ctx context.Context) (bool, error) {
						isChecked = true
						return retry.Sleep(ctx, rtt) && tt.parent >= 0, nil
					},
				}.run(t.Context(), all)
				got, took := slices.Index(all, found), time.Since(start)
				if err != nil || got != tt.parent || took > tt.limit || isChecked != tt.isChecked {
					t.Errorf("found %d in %v, checked existence: %t; want %+v", got, took, isChecked, tt)
				}
			})
		})
	}
}

type peerRefusal struct{ error }

func (peerRefusal) Refusal() {}

func TestExistenceCheckWaitsOnlyForHolders(t *testing.T) {
	const far, never = 800 * time.Millisecond, time.Hour
	for name, tt := range map[string]struct {
		holders []peer.ID
		exists  bool
		err     error
		limit   time.Duration
	}{
		"a far holder has it":       {[]peer.ID{"has", "lacks"}, true, nil, far},
		"the holders lack it":       {[]peer.ID{"lacks"}, false, nil, far},
		"one holder has left":       {[]peer.ID{"gone", "lacks"}, false, nil, far},
		"all holders have left":     {[]peer.ID{"gone"}, false, api.ErrNoHolderAnswers, bystanderWait},
		"the holder does not reply": {[]peer.ID{"silent"}, false, api.ErrNoHolderAnswers, holderWait},
		"there is no holder":        {nil, false, nil, bystanderWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				exists, err := existenceCheck{
					holders:  func(context.Context) iter.Seq[peer.ID] { return slices.Values(tt.holders) },
					eachPeer: func(_ context.Context, ask func(peer.ID)) { ask("silent") },
					ping: func(ctx context.Context, p peer.ID) error {
						if p != "gone" && !retry.Sleep(ctx, far) {
							return ctx.Err()
						}
						return map[peer.ID]error{"gone": io.EOF}[p]
					},
					request: func(ctx context.Context, p peer.ID) error {
						if !retry.Sleep(ctx, cmp.Or(map[peer.ID]time.Duration{"silent": never}[p], far)) {
							return ctx.Err()
						}
						return map[peer.ID]error{"lacks": peerRefusal{io.EOF}}[p]
					},
				}.run(t.Context())
				if took := time.Since(start); exists != tt.exists || !errors.Is(err, tt.err) || took > tt.limit {
					t.Errorf("got %t, %v after %v; want %+v", exists, err, took, tt)
				}
			})
		})
	}
}
