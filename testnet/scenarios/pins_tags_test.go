package scenarios

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Three site members follow a tag. Only one polls the registry, it honours a 429, and each layer is downloaded once.
func TestSiteFollowsTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, secret := fixture.NewOrigin(t), officeSecret(t)
		var ahead atomic.Int64
		net := testnet.New(t, 3).Configure(func(_ int, cfg *node.Config) {
			cfg.Site.Name, cfg.Site.SecretFile = "office", secret
			cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		}).Start().Connect().AwaitPeers(2)
		name := o.Host + "/org/app:1"
		first := testnet.Image{Seed: 701, Layers: []int64{1000}, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
		o.Push(first, "1")
		for _, n := range net.Nodes() {
			testnet.Await(t, n.String()+" to meet the others", func() bool { return len(n.Primary().Site.Members()) == 2 })
			p, err := n.Primary().Actions.Images.Pin(t.Context(), api.PinRequest{Target: name, Follow: true, Platform: "linux/arm64"}, nil)
			if err != nil || !p.Whole || p.Platforms != "linux/arm64" || p.Ref != name || p.Digest != first.Root.Digest.String() {
				t.Fatalf("%s pins %+v, %v", n, p, err)
			}
		}
		heads := func() (n int) {
			o.Set(func() { n = o.Counts["HEAD /v2/org/app/manifests/1"] })
			return n
		}
		round := func(pass time.Duration, is func(api.Followed) bool) (asked int) {
			t.Helper()
			before := heads()
			ahead.Add(int64(pass))
			for _, n := range net.Nodes() {
				fixture.AwaitFollowed(t, n, name, is)
			}
			return heads() - before
		}

		second := testnet.Image{Seed: 702, Layers: []int64{2 << 20}}.Lay(t)
		o.Push(second, "1")
		isSecond := func(f api.Followed) bool { return f.Digest == second.Root.Digest.String() && f.Error == "" }
		if asked, sent := round(15*time.Minute, isSecond), o.BytesSent(fixture.LargestBlob(second)); asked != 1 || sent > 3<<20 {
			t.Errorf("the registry was asked %d times, and sent %d bytes of a layer of 2 MiB", asked, sent)
		}
		testnet.Await(t, "only the new image to be pinned", func() bool {
			pins, err := net.Node(0).Primary().Pinner.Pins(t.Context())
			return err == nil && len(pins.Pins) == 1 && pins.Pins[0].Whole && pins.Pins[0].Digest == second.Root.Digest.String()
		})

		var limited atomic.Int64
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
				limited.Add(1)
				w.Header().Set("Retry-After", "3000")
				w.WriteHeader(http.StatusTooManyRequests)
				return true
			}
		})
		round(15*time.Minute, func(f api.Followed) bool { return strings.Contains(f.Error, "rate limit") })
		net.Node(2).Restart().Connect(net.Node(0))
		ahead.Add(int64(45 * time.Minute))
		time.Sleep(time.Minute) // time in which they could ask
		if limited.Load() != 1 {
			t.Errorf("a registry that wants 50 minutes of rest was asked %d times in 46", limited.Load())
		}
		o.Set(func() { o.Intercept = nil })
		round(6*time.Minute, isSecond)
	})
}

// TestFollowTagMistakes covers the errors when following a tag.
func TestFollowTagMistakes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		x := testnet.New(t, 1).Start().Node(0).Primary()
		l := testnet.Image{Seed: 703, Layers: []int64{1000}}.Lay(t)
		o.Push(l, "latest")
		o.Push(l, "1")
		repo := o.Host + "/org/app"
		for want, req := range map[string]api.PinRequest{
			"not found":        {Target: repo + ":2", Follow: true},
			"without a digest": {Target: repo + "@" + l.Root.Digest.String(), Follow: true},
			"has a port":       {Target: repo, Follow: true, Load: true},
			"only followed":    {Target: repo, Load: true},
			"was not pulled":   {Target: repo, Follow: true, NoFetch: true},
		} {
			if _, err := x.Actions.Images.Pin(t.Context(), req, nil); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v, want %q", req, err, want)
			}
		}
		pinned := func(want int) {
			t.Helper()
			if all, err := x.Pinner.Pins(t.Context()); err != nil || len(all.Follows) != want || len(all.Pins) != min(want, 1) {
				t.Errorf("%+v, %v; want %d followed", all, err, want)
			}
		}
		pinned(0)
		for _, name := range []string{repo + ":1", repo} { // one image under two names
			if _, err := x.Actions.Images.Pin(t.Context(), api.PinRequest{Target: name, Follow: true}, nil); err != nil {
				t.Fatal(err)
			}
		}
		for i, name := range []string{repo + ":latest", repo + ":1"} {
			pinned(2 - i)
			if err := x.Pinner.Unpin(t.Context(), name); err != nil {
				t.Fatal(err)
			}
		}
		pinned(0)
		if err := x.Pinner.Unpin(t.Context(), repo); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("unpinning it again: %v", err)
		}
	})
}
