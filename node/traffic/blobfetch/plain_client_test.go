package blobfetch

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// Two layers come from a registry in turn. One connection needs 8 s for each.
func TestNoWorseThanPlainClient(t *testing.T) {
	const size, rate = 32 * mb, 4 * mb
	unavailable := &SourceError{Err: errors.New("503"), Unavailable: true}
	// during fails the requests that a download sends in that time.
	during := func(f *fake, from, to time.Duration, err error) *fake {
		f.onOpen = func(context.Context, int64, Range) error {
			if now := time.Since(f.lab.began); now >= from && now < to {
				return err
			}
			return nil
		}
		return f
	}
	readsFromStart := func(ctx context.Context, _ int64, r Range) error {
		retry.Sleep(ctx, timeFor(r.From, rate))
		return ctx.Err()
	}
	refusesRanges := func(_ context.Context, _ int64, r Range) error {
		if r.Len() < size {
			return &SourceError{Err: errors.New("403"), Permanent: true}
		}
		return nil
	}
	expired := &SourceError{Err: errors.New("401"), Permanent: true}
	for name, tc := range map[string]struct {
		registry     *fake
		loginExpires bool
		within       [2]int64 // ms
		requests     [2]int64
		copies       float64
	}{
		"a full link":             {&fake{shared: true}, false, [2]int64{8200, 8100}, [2]int64{2, 1}, 1},
		"limited connections":     {&fake{}, false, [2]int64{2800, 1800}, [2]int64{20, 20}, 1},
		"a range costs the blob":  {&fake{onOpen: readsFromStart}, false, [2]int64{8100, 8100}, [2]int64{2, 1}, 1},
		"ranges are ignored":      {&fake{ignoresRanges: true}, false, [2]int64{8100, 8100}, [2]int64{2, 1}, 1},
		"ranges are refused":      {&fake{onOpen: refusesRanges}, false, [2]int64{8100, 8100}, [2]int64{2, 1}, 1},
		"503 for new requests":    {during(&fake{}, 100*ms, time.Hour, unavailable), false, [2]int64{8100, 8100}, [2]int64{2, 1}, 1},
		"503 after the ramp":      {during(&fake{}, time.Second, 9*time.Second, unavailable), false, [2]int64{13000, 13000}, [2]int64{30, 30}, 1.5},
		"503 after a cut":         {during(&fake{shared: true, sendsAtMost: 20 * mb}, 100*ms, 13*time.Second, unavailable), false, [2]int64{18100, 18100}, [2]int64{12, 12}, 1},
		"the login expires":       {during(&fake{}, time.Second, time.Hour, expired), true, [2]int64{8100, 8100}, [2]int64{20, 20}, 1},
		"a response falls silent": {&fake{shared: true, pauses: []time.Duration{0, time.Hour}}, false, [2]int64{11400, 8100}, [2]int64{3, 1}, 1},
		"a pause without ranges":  {&fake{ignoresRanges: true, pauses: []time.Duration{0, 20 * time.Second}}, false, [2]int64{28200, 8100}, [2]int64{2, 1}, 1},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			f, pool := tc.registry, NewPool(DefaultPolicy(), 32)
			f.rate, f.latency = rate, 30*ms
			for layer := range 2 {
				l := newLab(t, size, f)
				l.pool = pool
				job := l.job()
				job.LoginExpires = tc.loginExpires
				took, err := l.run(job)
				if n := f.requests.Swap(0); err != nil || took.Milliseconds() > tc.within[layer] || n > tc.requests[layer] {
					t.Errorf("layer %d: %v after %s and %d requests; want %d ms and %d", layer, err, took, n, tc.within[layer], tc.requests[layer])
				}
				l.wantCopies(tc.copies)
				f.sent.Store(0)
			}
		})
	}
}

// The registry may check concurrent requests in any order, so it can refuse one and accept the next.
func TestLoginExpiresAtAnyRequest(t *testing.T) {
	for first := int64(2); first < 18; first++ {
		inVirtualTime(t, fmt.Sprint(first), func(t *testing.T) {
			l := newLab(t, 16*mb, &fake{rate: mb / 2, latency: 30 * ms})
			l.registry.onOpen = func(ctx context.Context, request int64, _ Range) error {
				if request < first || request == first+1 {
					return nil
				}
				retry.Sleep(ctx, 100*ms)
				return &SourceError{Err: errors.New("401"), Permanent: true}
			}
			job := l.job()
			job.LoginExpires = true
			if took, err := l.run(job); err != nil || took > 33*time.Second {
				t.Errorf("%v after %s, want success as with one request", err, took)
			}
		})
	}
}
