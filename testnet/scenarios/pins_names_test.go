package scenarios

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An image stays pinned until the last of its names is unpinned, whatever their kinds and their order.
func TestPinEndsWithLastName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, o := testnet.New(t, 1).Start().Node(0), fixture.NewOrigin(t)
		l := fixture.TinyImage(4601).Lay(t)
		for _, tag := range []string{"1", "2", "3"} {
			n.PublishLayout("app:"+tag, l)
			o.Push(l, tag)
		}
		var requests []api.PinRequest
		for _, repo := range []string{"me/app", o.Host + "/org/app"} {
			requests = append(requests,
				api.PinRequest{Target: repo + ":1"},
				api.PinRequest{Target: repo + ":2"},
				api.PinRequest{Target: repo + ":3", Follow: true},
				api.PinRequest{Target: repo + "@" + l.Root.Digest.String()})
		}
		unpin := func(name string, want int) api.Pins {
			t.Helper()
			err := fixture.APIOf(n).Unpin(t.Context(), name)
			all, listErr := fixture.APIOf(n).Pins(t.Context())
			if err := errors.Join(err, listErr); err != nil || len(all.Pins) != want {
				t.Fatalf("after unpin %s, the pins are %+v, %v; want %d", name, all, err, want)
			}
			return all
		}
		for i, last := range requests {
			for j := range requests {
				pin(t, n, requests[(j+3*i)%len(requests)])
			}
			if i%3 == 0 {
				n.Restart()
			}
			var left api.Pins
			for _, req := range requests {
				if req != last {
					left = unpin(req.Target, 1)
				}
			}
			isDigest := i%4 == 3
			if got := left.Pins[0]; got.Names != "" || (!isDigest && got.Ref != last.Target) {
				t.Errorf("the pin of %s is listed as %+v", last.Target, got)
			}
			unpin(last.Target, 0)
		}
	})
}

// What was pinned or followed by an author's domain can be unpinned by it after its proof has gone.
func TestUnpinOutlastsProof(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		l.Alice.Publish("app:1", fixture.TinyImage(4602))
		l.Prove(l.Alice, "alice.example")
		requests := []api.PinRequest{
			{Target: "alice.example/app:1"},
			{Target: "alice.example/app", Follow: true},
			{Target: "alice.example/*", Follow: true},
		}
		for _, req := range requests {
			pin(t, l.Bob, req)
		}
		l.Web.Handle("alice.example"+fixture.WellKnown, nil)
		l.AdvanceClock(8*fixture.Day, "nobody")
		bob := fixture.APIOf(l.Bob)
		for _, req := range requests {
			if err := bob.Unpin(t.Context(), req.Target); err != nil {
				t.Errorf("unpin %s: %v", req.Target, err)
			}
		}
		if left, err := bob.Pins(t.Context()); err != nil || len(left.Pins)+len(left.Follows) > 0 {
			t.Errorf("the pins are %+v, %v, want none", left, err)
		}
	})
}

// A digest is a name of its own, also behind a tag. The removal of a name from the disk removes it from the pin.
func TestPinKeepsOtherNames(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, o := testnet.New(t, 1).Start().Node(0), fixture.NewOrigin(t)
		released, upstream := fixture.TinyImage(4603).Lay(t), fixture.TinyImage(4604).Lay(t)
		for _, tag := range []string{"1", "2"} {
			n.PublishLayout("app:"+tag, released)
			o.Push(upstream, tag)
		}
		c := fixture.APIOf(n)
		wantPins := func(after string, err error, want int) {
			t.Helper()
			all, listErr := c.Pins(t.Context())
			if err := errors.Join(err, listErr); err != nil || len(all.Pins) != want {
				t.Fatalf("after %s, the pins are %+v, %v; want %d", after, all, err, want)
			}
		}
		for repo, root := range map[string]string{
			"me/app": released.Root.Digest.String(), o.Host + "/org/app": upstream.Root.Digest.String(),
		} {
			pin(t, n, api.PinRequest{Target: repo + ":1@" + root})
			pin(t, n, api.PinRequest{Target: repo + ":1"})
			wantPins("unpin of the tag", c.Unpin(t.Context(), repo+":1"), 1)
			wantPins("unpin of TAG@DIGEST", c.Unpin(t.Context(), repo+":1@"+root), 0)

			pin(t, n, api.PinRequest{Target: repo + ":1"})
			pin(t, n, api.PinRequest{Target: repo + ":2"})
			_, err := c.Remove(t.Context(), api.RemoveRequest{Image: repo + ":2", Yes: true})
			wantPins("rm of one tag", err, 1)
			wantPins("unpin of the other", c.Unpin(t.Context(), repo+":1"), 0)
		}
	})
}
