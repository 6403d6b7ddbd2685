package scenarios

import (
	"errors"
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A stranger's release is not pulled, fetched, pinned or signed under the name of a repository that lacks it. That
// holds whether the registry says so or is down, and also once the node has the release.
func TestThreatStrangersImageUnderOtherName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		o.Push(fixture.TinyImage(401).Lay(t), "1.0")
		net := fixture.DistantNodes(t, 2)
		stranger, n := net.Node(0), net.Node(1)
		pub := stranger.PublishLayout("tool:1", fixture.TinyImage(402).Lay(t))
		n.AwaitSearch("tool", pub.Digest)
		name, c := o.Host+"/org/app@"+pub.Digest, fixture.APIOf(n)
		wantRefused := func(when string, want error) {
			t.Helper()
			errs := map[string]error{}
			_, errs["pull"] = fixture.NewPuller(t, n).Try(name)
			_, errs["fetch"] = n.TryFetch(name, "")
			_, errs["pin"] = c.Pin(t.Context(), api.PinRequest{Target: name}, nil)
			_, errs["endorse"] = c.Endorse(t.Context(), api.EndorseRequest{Target: name})
			for way, err := range errs {
				if !errors.Is(err, want) {
					t.Errorf("%s, %s gives %v, want %v", when, way, err, want)
				}
			}
		}
		wantRefused("at first", api.ErrNotFound)
		n.Fetch(pub.Magnet)
		wantRefused("with the release", api.ErrNotFound)
		o.Server.Close()
		wantRefused("in an outage", api.ErrUpstream)
	})
}

// A trusted share counts only in its own repository, and only while the registry cannot answer.
func TestTrustedShareCountsOnlyInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, l := fixture.NewOrigin(t), fixture.TinyImage(403).Lay(t)
		o.Push(l, "1.0")
		net := fixture.DistantNodes(t, 2)
		alice, n := net.Node(0), net.Node(1)
		shared := fixture.Share(t, alice, api.ShareRequest{Name: o.Host + "/org/app:1.0"})
		fixture.AwaitLogApplied(t, n, alice)
		fixture.SetAlias(t, n, alice, "alice")
		p, name := fixture.NewPuller(t, n), o.Host+"/org/app@"+shared.Digest

		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
				w.WriteHeader(http.StatusServiceUnavailable)
				return true
			}
		})
		p.Pull(name)
		if _, err := p.Try(o.Host + "/org/other@" + shared.Digest); !errors.Is(err, api.ErrUpstream) {
			t.Errorf("a pull from another repository gives %v, want the outage", err)
		}

		o.Set(func() { o.Intercept = nil })
		o.Send(http.MethodDelete, "/v2/org/app/manifests/"+shared.Digest, "", nil)
		n.Restart()
		if _, err := p.Try(name); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("after the outage, a pull gives %v, want the registry's answer", err)
		}
	})
}
