package cache

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A strangerLab has a cache, and a stranger far from it who has released and shared a registry's image.
type strangerLab struct {
	t               *sim.T
	registry        *world.Registry
	cache, stranger *world.Member
	app             *world.Image
	sentBefore      int64 // by the registry, to the stranger
}

func newStrangerLab(t *sim.T) *strangerLab {
	w := world.New(t)
	l := &strangerLab{t: t, registry: w.Registry, app: w.Registry.Push("org/app:1", 2<<20)}
	l.cache, l.stranger = w.Site(1, world.NoSecret)[0], w.Site(1, world.NoSecret)[0]
	if _, err := l.stranger.API().Share(t.Context(), api.ShareRequest{Name: l.app.Name}, nil); err != nil {
		t.Fatal(err)
	}
	l.stranger.PublishImage("copy:1", l.app.Layout)
	l.cache.AwaitLog(l.stranger)
	l.sentBefore = l.registry.BytesSent(l.app)
	l.registry.Throttle(100e3) // so that peers would be preferred
	return l
}

// want checks where the cache has got the layer from, and whether it seeds the image.
func (l *strangerLab) want(fromStranger, isSeeded bool) {
	l.t.Helper()
	time.Sleep(time.Minute)
	if got := l.registry.BytesSent(l.app)-l.sentBefore < 2<<20; got != fromStranger {
		l.t.Errorf("the stranger has sent the layer: %t, want %t", got, fromStranger)
	}
	if got := l.cache.Node.Primary().Gates.MayServeBlob(l.t.Context(), l.app.Root.Digest); got != isSeeded {
		l.t.Errorf("the cache seeds the image: %t, want %t", got, isSeeded)
	}
}

func (l *strangerLab) pull() error { return l.cache.Pull(l.app.Name).WantImage(l.app).Err }

func (l *strangerLab) pin(name string) error {
	_, err := l.cache.API().Pin(l.t.Context(), api.PinRequest{Target: name}, nil)
	return err
}

func (l *strangerLab) fetch(name string) error {
	_, err := l.cache.API().Fetch(l.t.Context(), api.FetchRequest{Target: name}, nil)
	return err
}

func (l *strangerLab) refuseBlobs(status int) {
	l.registry.Refuse("blobs", status, func(req *http.Request) bool { return strings.Contains(req.URL.Path, "/blobs/") })
}

func TestStrangerSeesNoPullWhileRegistryWorks(t *testing.T) {
	for name, use := range map[string]func(*strangerLab) error{
		"pull": (*strangerLab).pull,
		"slow pull": func(l *strangerLab) error {
			l.registry.Delay(1500 * time.Millisecond)
			return l.pull()
		},
		"pin":             func(l *strangerLab) error { return l.pin(l.app.Name) },
		"pin of a digest": func(l *strangerLab) error { return errors.Join(l.pull(), l.pin(l.app.Root.Digest.String())) },
		"fetch":           func(l *strangerLab) error { return l.fetch(l.app.Name) },
		"fetch by digest": func(l *strangerLab) error { return l.fetch(l.app.ByDigest()) },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := newStrangerLab(t)
				if err := use(l); err != nil {
					t.Fatal(err)
				}
				l.want(false, false)
			})
		})
	}
}

func TestStrangerHelpsInOutage(t *testing.T) {
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := newStrangerLab(t)
				l.refuseBlobs(status)
				l.cache.Pull(l.app.Name).WantImage(l.app)
				l.want(true, false)
			})
		})
	}
}

func TestRefusalIsNoReasonToAskStrangers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newStrangerLab(t)
		l.refuseBlobs(http.StatusNotFound)
		l.cache.Pull(l.app.Name).WantNothing()
		if l.pin(l.app.Name) == nil || l.fetch(l.app.Name) == nil {
			t.Error("a pin or fetch by tag has taken the stranger's share")
		}
		if err := l.fetch(l.app.ByDigest()); err != nil {
			t.Errorf("fetching the share that the user has chosen: %v", err)
		}
	})
}

// Pins and preheats are for pulls, which would refuse the digest.
func TestOnlyFetchChoosesStrangersDigest(t *testing.T) {
	for _, status := range []int{http.StatusNotFound, http.StatusServiceUnavailable} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := newStrangerLab(t)
				l.registry.Fail(status)
				name := l.app.ByDigest()
				all, err := l.cache.API().Preheat(t.Context(), api.PreheatRequest{Images: []string{name}}, nil)
				if err == nil && all[0].State == api.FetchDone {
					t.Error("it is preheated")
				}
				if err := l.fetch(name); err != nil {
					t.Errorf("fetch: %v", err)
				}
				if l.pin(name) == nil {
					t.Error("it is pinned")
				}
			})
		})
	}
}

func TestNamedAuthorServesPulls(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newStrangerLab(t)
		if err := l.cache.API().SetAlias(t.Context(), api.Alias{Name: "x", Author: l.stranger.Author()}); err != nil {
			t.Fatal(err)
		}
		l.cache.Pull(l.app.Name).WantImage(l.app)
		l.want(true, true)
	})
}
