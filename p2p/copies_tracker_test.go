package p2p

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// A slow response is requested again, and only a prompt or a repeated one shows that a copy has gone.
func TestCopyTrackerRefresh(t *testing.T) {
	t.Parallel()
	const hub, prompt, never = peer.ID("hub"), time.Millisecond, time.Hour
	type response struct {
		after   time.Duration
		hasCopy bool
		err     error
	}
	for _, test := range []struct {
		name      string
		known     bool          // whether the hub reported the copy earlier
		timeout   time.Duration // the caller's; 0 for none
		responses []response
		wantKnown bool
		wantErr   error
	}{
		{name: "no copy", responses: []response{{after: prompt}}},
		{name: "new copy", responses: []response{{after: prompt, hasCopy: true}}, wantKnown: true},
		{name: "stopped copy", known: true, responses: []response{{after: prompt}}},
		{name: "stale connection", known: true, responses: []response{{after: instanceTimeout}, {after: instanceTimeout}}},
		{
			name: "slow copy", wantKnown: true,
			responses: []response{{after: instanceTimeout}, {after: prompt, hasCopy: true}},
		},
		{
			name: "slow hub", wantKnown: true,
			responses: []response{{after: never}, {after: prompt, hasCopy: true}},
		},
		{
			name: "silent hub", known: true, wantKnown: true, wantErr: context.DeadlineExceeded,
			responses: []response{{after: never}, {after: never}},
		},
		{
			name: "busy hub", known: true, wantKnown: true, wantErr: ErrBusy,
			responses: []response{{after: prompt, err: ErrBusy}},
		},
		{
			name: "no time to repeat", known: true, wantKnown: true, wantErr: context.DeadlineExceeded,
			timeout: instanceTimeout + prompt, responses: []response{{after: instanceTimeout}, {after: instanceTimeout}},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, ctx := newCopyTracker(), t.Context()
				if test.known {
					c.add(instanceID{1}, Copy{By: hub, Seen: time.Now().Add(-time.Second)})
				}
				if test.timeout > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, test.timeout)
					defer cancel()
				}
				requests := 0
				err := c.refresh(ctx, hub, func(ctx context.Context) error {
					if requests++; requests > len(test.responses) {
						t.Fatalf("more than %d requests", len(test.responses))
					}
					r := test.responses[requests-1]
					select {
					case <-ctx.Done():
						return ctx.Err()
					case <-time.After(r.after):
					}
					if r.hasCopy {
						c.add(instanceID{1}, Copy{By: hub, Seen: time.Now()})
					}
					return r.err
				})
				if !errors.Is(err, test.wantErr) || requests != len(test.responses) {
					t.Errorf("got %v after %d requests, want %v after %d", err, requests, test.wantErr, len(test.responses))
				}
				if got := c.seenBy(hub); got != test.wantKnown {
					t.Errorf("copy known: %v, want %v", got, test.wantKnown)
				}
			})
		})
	}
}

// A response from before a copy connected does not remove what a concurrent request has found since.
func TestCopyTrackerKeepsNewerReport(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const hub = peer.ID("hub")
		c := newCopyTracker()
		err := c.refresh(t.Context(), hub, func(ctx context.Context) error {
			time.Sleep(time.Millisecond)
			return c.refresh(ctx, hub, func(context.Context) error {
				c.add(instanceID{1}, Copy{By: hub, Seen: time.Now()})
				return nil
			})
		})
		if err != nil || !c.seenBy(hub) {
			t.Errorf("copy known: %v, error: %v", c.seenBy(hub), err)
		}
	})
}
