//go:build long

package cache

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The registry sends a site one copy of an image, however its machines pull.
func TestSiteCopies(t *testing.T) {
	for name, test := range map[string]struct {
		machines int
		setting  func(*node.Config)
		private  bool
	}{
		"neighbours":          {8, world.NoSecret, false},
		"members with logins": {4, world.Login("alice"), true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(test.machines, test.setting)
				inTurn := w.Registry.Push("org/app:1", 2<<20, 1<<20, 5000)
				atOnce := w.Registry.Push("org/app:2", 2<<20, 1<<20, 5000)
				if test.private {
					w.Registry.MakePrivate("org/app", "alice")
				}
				for _, m := range site[:3] {
					m.Skopeo().Pull(inTurn.Name).WantImage(inTurn)
					m.Restart()
					site.AwaitMembers()
				}
				w.Registry.WantCopies(inTurn, 1.05)

				site.Pull(atOnce.Name).WantImage(atOnce)
				w.Registry.WantCopies(atOnce, 1.05)
			})
		})
	}
}

// If the node that downloads for its neighbours fails, one of them takes over.
func TestSiteCopiesWhenDownloaderFails(t *testing.T) {
	for name, fail := range map[string]func(*world.Member){
		"frozen": func(m *world.Member) { time.AfterFunc(time.Minute, m.Freeze()) },
		"killed": (*world.Member).Kill,
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site, app := w.Site(6, world.NoSecret), w.Registry.Push("org/app:1", 3<<20)
				w.Registry.Throttle(1 << 20)
				pulls, downloader := site.StartPull(app.Name), -1
				testnet.Await(t, "a third of the image", func() bool {
					downloader = slices.IndexFunc(site, func(m *world.Member) bool {
						return m.Node.Primary().Puller.UpstreamStats().Bytes > 1<<20
					})
					return downloader >= 0
				})
				fail(site[downloader])
				pulls[downloader].HangUp()
				slices.Delete(pulls, downloader, downloader+1).WantImage(app).WantWithin(15 * time.Second)
				w.Registry.WantCopies(app, 2.1) // the lost connection may have buffered a whole copy
			})
		})
	}
}
