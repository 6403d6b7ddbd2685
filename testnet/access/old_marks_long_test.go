//go:build long

package access

import (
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
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The pulls come before the first check in the background.
func TestOutsiderWaitsForCheckOfOldMark(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		thief := c.registry.List("thief/copy", c.private)
		mirror := c.w.AddRegistry("mirror.example.com", "203.0.113.78") // its answer proves nothing
		mirror.Tag(c.private.Name, c.private)
		c.upgrade(world.Serve, c.w.PassedOn(c.registry, mirror))
		c.runner.WantNoPartOf(c.private, thief...)
		c.runner.WantNoPartOf(c.private, c.private.ByDigest())
		c.runner.Pull(c.public.ByDigest()).WantImage(c.public)
	})
}

func TestGuestWaitsForCheckOfOldMark(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		c.upgrade(world.Guests(c.registry))
		c.node.Guest().WantNoPartOf(c.private)
		c.node.Guest().Pull(c.public.Name).WantImage(c.public)
	})
}

func TestOnlyRefusalClosesOldMark(t *testing.T) {
	failWith := func(status int) func(*world.Registry) func() {
		return func(r *world.Registry) func() { return r.Fail(status) }
	}
	for name, fail := range map[string]func(*world.Registry) (undo func()){
		"rate limit": failWith(http.StatusTooManyRequests),
		"error":      failWith(http.StatusBadGateway),
		"silence":    (*world.Registry).Silence,
		"slow":       func(r *world.Registry) func() { return r.Delay(20 * time.Second) },
		"proxy":      failWith(http.StatusNotFound), // also for /v2/
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				c := newOldCache(t, true)
				repair := fail(c.registry)
				counted := c.countedPulls()
				c.upgrade(world.Serve)
				c.runner.Pull(c.public.ByDigest()).WantImage(c.public).WantWithin(2600 * time.Millisecond)
				time.Sleep(30 * time.Second)
				c.runner.Pull(c.private.ByDigest()).WantImage(c.private).WantWithin(400 * time.Millisecond)
				if n := c.requestsDuring(func() { time.Sleep(30 * time.Minute) }); n > 40 {
					t.Errorf("the failing registry got %d requests in half an hour", n)
				}
				if n := c.countedPulls() - counted; n != 0 {
					t.Errorf("the checks took %d counted pulls", n)
				}
				repair()
				time.Sleep(35 * time.Minute)
				c.wantOnlyPublicInOutage()
			})
		})
	}
}

// A registry that rejects all tokens answers as it does for a private image.
func TestOldMarksTellRejectedTokensFromRefusals(t *testing.T) {
	for name, hasControl := range map[string]bool{"after a passed check": true, "from the start": false} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				c := newOldCache(t, true)
				other := c.registry.Push("a/app:1", 70_000)
				c.pull(other)
				isBroken := new(atomic.Bool)
				c.registry.Refuse("all tokens", http.StatusUnauthorized, func(req *http.Request) bool {
					return isBroken.Load() && strings.HasPrefix(req.Header.Get("Authorization"), "Bearer ")
				})
				isBroken.Store(!hasControl)
				c.upgrade(world.Serve)
				if hasControl {
					c.runner.Pull(other.ByDigest()).WantImage(other)
					isBroken.Store(true)
				}
				time.Sleep(10 * time.Minute)
				if hasControl {
					c.runner.Pull(c.public.ByDigest()).WantImage(c.public)
				}
				isBroken.Store(false)
				time.Sleep(20 * time.Minute) // no pull has to open the image again
				c.wantOnlyPublicInOutage()
			})
		})
	}
}

// A cache with only private images does not take their refusals for an outage.
func TestOldMarksOfOnlyPrivateImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, true)
		all := []*world.Image{c.public, c.private}
		for _, name := range []string{"a/app", "b/app", "c/app"} {
			img := c.registry.Push(name+":1", 70_000)
			c.pull(img)
			c.registry.MakePrivate(name, "ann")
			all = append(all, img)
		}
		c.registry.MakePrivate("library/app", "ann")
		c.upgrade(world.Serve)
		time.Sleep(time.Minute)
		for _, img := range all {
			c.runner.WantNoPartOf(img)
		}
	})
}

// A failure that is over, or that concerns something else, does not stop the check of an image.
func TestOldMarkIsCheckedDespiteOtherFailures(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, true)
		c.registry.Refuse("one repository", http.StatusInternalServerError, func(req *http.Request) bool {
			return strings.HasPrefix(req.URL.Path, "/v2/library/app/")
		})
		repair := c.registry.Fail(http.StatusServiceUnavailable)
		c.upgrade(world.Serve)
		time.Sleep(2 * time.Second)
		repair()
		c.runner.Pull(c.public.ByDigest()).WantImage(c.public)
		c.runner.WantNoPartOf(c.private)
	})
}

// Each check is in time, but all of them together are not.
func TestPullWaitsForAllChecksTogether(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		img := c.registry.Push("library/large:1", 70_000, 71_000, 72_000, 73_000, 74_000, 75_000, 76_000, 77_000)
		c.pull(img)
		c.registry.Delay(2 * time.Second)
		c.upgrade(world.Serve)
		c.runner.Pull(img.ByDigest()).WantImage(img).WantWithin(2600 * time.Millisecond)
	})
}

func TestPullWaitsForNoCheckInKnownOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		c.registry.Silence()
		c.upgrade(world.Serve)
		c.pull(c.public) // finds the outage
		c.runner.Pull(c.public.ByDigest()).WantImage(c.public).WantWithin(100 * time.Millisecond)
	})
}

func TestChecksOfOldMarksAreSlowAndYield(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		large := c.registry.Push("library/large:1", 1<<20)
		checks := func() int { return c.registry.Requests("/library/app/") + c.registry.Requests("/corp/api/") }
		c.registry.Throttle(50_000)
		c.upgrade(world.Serve)
		pull := c.node.StartPull(large.Name)
		time.Sleep(time.Second / 2)
		before := checks()
		time.Sleep(10 * time.Second)
		if n := checks() - before; n != 0 {
			t.Errorf("the registry got %d checks during a pull", n)
		}
		pull.WantImage(large)
		time.Sleep(time.Second / 2)
		soon := checks() - before
		time.Sleep(time.Minute)
		if all := checks() - before; all < 6 || soon > all/2 {
			t.Errorf("of %d requests, %d came within half a second", all, soon)
		}
	})
}

// The base layer has only the private image's origin, because that was pulled first.
func TestPublicImageKeepsLayerOfPrivateOne(t *testing.T) {
	for name, c := range map[string]struct{ isPulledAfterUpgrade, isAskedFirst bool }{
		"old image":            {},
		"new image":            {isPulledAfterUpgrade: true},
		"its registry is down": {isAskedFirst: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				old := newOldCache(t, false)
				withBase := func(own int64) testnet.Image { return testnet.Image{Seed: 7, Layers: []int64{200_000, own}} }
				private := old.registry.PushImage("corp/api:2", withBase(70_000))
				public := old.registry.PushImage("library/base:1", withBase(80_000))
				base := fixture.LargestBlob(public.Layout)
				if private.Blobs[base] == 0 {
					t.Fatal("the images share no layer")
				}
				old.pull(private)
				if !c.isPulledAfterUpgrade {
					old.pull(public)
				}
				old.upgrade()
				old.pull(public)
				if c.isAskedFirst {
					old.registry.Refuse("the public image", http.StatusBadGateway, func(req *http.Request) bool {
						return strings.Contains(req.URL.Path, "/library/base/")
					})
				}
				world.Serve(&old.node.Config)
				old.node.Restart()
				if c.isAskedFirst {
					old.runner.PullBlob(private.Name, base).Wait()
				}
				time.Sleep(time.Minute)
				old.registry.Fail(http.StatusServiceUnavailable)
				old.runner.Pull(public.Name).WantImage(public)
				if !c.isAskedFirst && old.runner.Pull(private.ByDigest()).Err == nil {
					t.Error("the runner got the private image")
				}
			})
		})
	}
}

func TestNeighbourStartsChecksOfOldMarks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		c.upgrade()
		neighbour := c.site.Add(world.NoSecret)
		time.Sleep(10 * time.Second)
		c.registry.Fail(http.StatusServiceUnavailable)
		if found := neighbour.ProbePeer(c.node, c.private); found != nil {
			t.Errorf("the neighbour got the private image as %q", found)
		}
		neighbour.Skopeo().Pull(c.public.ByDigest()).WantImage(c.public)
	})
}

func TestOldMarkOfMemberIsChecked(t *testing.T) {
	for name, first := range map[string]string{"manifest first": "", "layers first": "thief/copy"} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				c := newOldCache(t, false)
				c.upgrade()
				// A member that is busy with a pull checks nothing, like one of an earlier version.
				slow := c.w.AddRegistry("slow.example.com", "203.0.113.79")
				slow.Throttle(10_000)
				fresh := c.registry.Push("library/new:1", 100_000)
				c.pull(fresh)
				busy := c.node.Skopeo().StartPull(slow.Push("org/large:1", 1<<20).Name)
				defer busy.HangUp()
				server := c.site.Add(world.Serve)
				runner := c.w.Machine().Skopeo().Through(server)
				if first != "" {
					runner.WantNoPartOf(c.private, c.registry.List(first, c.private)...)
				}
				runner.WantNoPartOf(c.private, c.private.ByDigest())
				runner.Pull(c.public.ByDigest()).WantImage(c.public)

				before := c.registry.Requests("/library/new/")
				runner.Pull(fresh.ByDigest()).WantImage(fresh)
				if n := c.registry.Requests("/library/new/") - before; n != 0 {
					t.Errorf("an image that this version has marked took %d requests", n)
				}
			})
		})
	}
}

// The serving member has no copy, and can check nothing once the registry is down.
func TestMemberChecksOldMarksForServingMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		c.upgrade()
		c.runner = c.w.Machine().Skopeo().Through(c.site.Add(world.Serve))
		time.Sleep(2 * time.Minute)
		c.wantOnlyPublicInOutage()
	})
}

func TestOldMarksOfIntranetRegistryStay(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		intranet := c.w.AddRegistry("intranet.example.com", "10.200.0.1")
		c.node.Config.Upstream.Instead = map[string]string{"vendor.example": intranet.Name}
		c.node.Restart()
		own, vendors := intranet.Push("team/tool:1", 100_000), intranet.Push("vendor/tool:1", 110_000)
		vendors.Name = "vendor.example/vendor/tool:1"
		c.pull(own, vendors)
		before := intranet.Requests("")
		c.upgrade(world.Serve)
		time.Sleep(time.Minute)
		if intranet.Requests("") == before {
			t.Error("the registry was not asked")
		}
		intranet.Fail(http.StatusServiceUnavailable)
		c.runner.Pull(own.Name).WantImage(own)
		c.runner.Pull(vendors.Name).WantImage(vendors)
	})
}

func TestOldMarksAndSticks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		office, stick := newOldCache(t, false), "oci:"+t.TempDir()
		office.upgrade(world.Login("ann"))
		targets := []api.StickTarget{{Name: office.public.Name}, {Name: office.private.Name}}
		_, err := office.node.API().ExportStick(t.Context(), api.StickExportRequest{Export: stick, Targets: targets}, nil)
		if err != nil {
			t.Fatal(err)
		}
		office.node.Stop()

		c := *office
		c.node = c.w.Site(1, func(cfg *node.Config) { cfg.Bootstrap = nil })[0]
		c.runner = c.w.Machine().Skopeo().Through(c.node)
		if _, err := c.node.API().ImportStick(t.Context(), api.StickImportRequest{Source: stick}, nil); err != nil {
			t.Fatal(err)
		}
		c.registry.MakePrivate("library/app", "ann") // so a check would close it
		before := c.registry.Requests("/library/app/")
		c.upgrade(world.Serve)
		time.Sleep(2 * time.Minute)
		c.runner.Pull(c.public.ByDigest()).WantImage(c.public)
		if n := c.registry.Requests("/library/app/") - before; n != 0 {
			t.Errorf("an imported image took %d requests", n)
		}
		c.runner.WantNoPartOf(c.private, c.private.ByDigest())
	})
}

// A 404 is a refusal only if the registry hides the whole repository. A public one has merely deleted the image.
func TestOldMarkOfDeletedImageStays(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newOldCache(t, false)
		c.registry.Refuse("deleted and hidden images", http.StatusNotFound, func(r *http.Request) bool {
			isDeleted := strings.HasPrefix(r.URL.Path, "/v2/library/app/") && !strings.HasSuffix(r.URL.Path, "/tags/list")
			return isDeleted || strings.HasPrefix(r.URL.Path, "/v2/corp/api/")
		})
		c.upgrade(world.Serve)
		time.Sleep(time.Minute)
		c.wantNoRequests("after the checks")
		c.runner.Pull(c.public.ByDigest()).WantImage(c.public)
		c.runner.WantNoPartOf(c.private)
	})
}
