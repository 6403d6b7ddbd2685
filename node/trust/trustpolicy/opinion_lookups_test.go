package trustpolicy

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestOpinionLookups(t *testing.T) {
	t.Parallel()
	type look struct {
		after, takes time.Duration
		complete     bool
	}
	const s = time.Second
	for name, c := range map[string]struct {
		latency  time.Duration
		answered bool
		looks    []look
	}{
		"quick, then cached":  {s, true, []look{{0, s, true}, {0, 0, true}, {opinionTTL, s, true}}},
		"slow, awaited once":  {5 * s, true, []look{{0, opinionWait, false}, {0, 0, false}, {5 * s, 0, true}}},
		"failed, and retried": {s, false, []look{{0, s, false}, {0, s, false}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := newOpinionLookups()
				go o.run(t.Context(), func(context.Context, opinionID) bool {
					time.Sleep(c.latency)
					return c.answered
				})
				for i, want := range c.looks {
					time.Sleep(want.after)
					start := time.Now()
					complete := o.await(t.Context(), metainfo.Infohash{1}, []ledger.AuthorID{"alice", "bob"})
					if took := time.Since(start); complete != want.complete || took != want.takes {
						t.Errorf("look %d: %v after %v, want %v after %v", i, complete, took, want.complete, want.takes)
					}
				}
			})
		})
	}
}
