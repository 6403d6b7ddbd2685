package cache

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestRateLimitsDeliverTheirValue(t *testing.T) {
	for name, set := range map[string]func(*node.Config, int64){
		"upstream": func(cfg *node.Config, rate int64) { cfg.Upstream.BytesPerSecond = rate },
		"upload":   func(cfg *node.Config, rate int64) { cfg.Bandwidth.Limits.Upload = rate },
		"download": func(cfg *node.Config, rate int64) { cfg.Bandwidth.Limits.Download = rate },
		"class":    func(cfg *node.Config, rate int64) { cfg.Bandwidth.Limits.Classes[swarmdefs.LAN].Upload = rate },
	} {
		for _, rate := range []int64{50_000, 1_000_000} {
			t.Run(fmt.Sprint(name, "/", rate), func(t *testing.T) {
				sim.Run(t, func(t *sim.T) {
					w := world.New(t)
					app := w.Registry.Push("org/app:1.0", 6*rate, 2*rate)
					site := w.Site(2, func(cfg *node.Config) {
						cfg.Bandwidth.Limits.LimitLAN = true
						set(cfg, rate)
					})
					p := site[0].Pull(app.Name).WantImage(app)
					if name != "upstream" {
						w.Registry.Refuse("blobs", http.StatusServiceUnavailable, func(req *http.Request) bool {
							return strings.Contains(req.URL.Path, "/blobs/")
						})
						p = site[1].Pull(app.Name).WantImage(app)
					}
					if got := 100 * float64(app.Size()) / p.Took.Seconds() / float64(rate); got < 90 || got > 105 {
						t.Errorf("the pull got %.0f %% of the limit, want 90 to 105 %%", got)
					}
				})
			})
		}
	}
}

func TestDownloadOutlastsNodesLogin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		w.Registry.MakePrivate(app.Name, "ann")
		p := w.Site(1, world.Login("ann"))[0].StartPull(app.Name)
		awaitCopies(t, w, app, 0.3)
		w.Registry.Fail(http.StatusUnauthorized)
		p.WantImage(app).WantWithin(oneStream)
	})
}

func TestCommonBaseIsNotRequestedForEachRepository(t *testing.T) {
	for _, isPrivate := range []bool{false, true} {
		t.Run(fmt.Sprint("private=", isPrivate), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				w.Registry.LimitLink(1 << 20)
				var apps []*world.Image
				for i := range 6 {
					name := fmt.Sprintf("org/app%d:1", i)
					apps = append(apps, w.Registry.PushImage(name, testnet.Image{Seed: 1, Layers: []int64{4 << 20}, Title: name}))
					if isPrivate {
						w.Registry.MakePrivate(name, "ann")
					}
				}
				var whole atomic.Int64
				base := fixture.LargestBlob(apps[0].Layout).String()
				w.Registry.Intercept("counts requests", func(_ http.ResponseWriter, req *http.Request) bool {
					if req.Method == http.MethodGet && strings.HasSuffix(req.URL.Path, base) && req.Header.Get("Range") == "" {
						whole.Add(1)
					}
					return false
				})
				m := w.Site(1, world.Login("ann"))[0]
				var pulls world.Pulls
				for _, app := range apps {
					pulls = append(pulls, m.Skopeo().StartPull(app.Name))
				}
				for i, p := range pulls {
					p.WantImage(apps[i]).WantWithin(8 * time.Second)
				}
				if n := whole.Load(); n > 2 { // the probe and the download may be for different repositories
					t.Errorf("%d requests for the whole base, want at most 2", n)
				}
			})
		})
	}
}
