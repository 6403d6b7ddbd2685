package cache

import (
	"errors"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// withDigestOf returns the name of img's digest in the repository of other.
func withDigestOf(other, img *world.Image) string {
	return (&world.Image{Layout: img.Layout, Name: other.Name}).ByDigest()
}

func TestCachedImageKeepsItsRepository(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		neighbour := site.Add(world.NoSecret)
		db, base := w.Registry.Push("org/db:1", 1000), w.Registry.Push("org/base:1", 1000)
		name, holder := withDigestOf(base, db), site[0]
		holder.Pull(db.Name).WantImage(db)
		for _, m := range []*world.Member{holder, site[1], neighbour} {
			m.Pull(name).WantStatus(http.StatusNotFound)
			if _, err := m.API().Endorse(t.Context(), api.EndorseRequest{Target: name}); !errors.Is(err, api.ErrNotFound) {
				t.Errorf("%s: Endorse(%s) = %v, want not found", m, name, err)
			}
		}
		if _, err := holder.API().Pin(t.Context(), api.PinRequest{Target: name, NoFetch: true}, nil); err == nil {
			t.Errorf("%s was pinned without a fetch", name)
		}

		site[1].Stop()
		neighbour.Stop()
		w.Registry.Fail(http.StatusServiceUnavailable)
		holder.Pull(name).WantNothing()
		holder.Pull(db.ByDigest()).WantImage(db)
		if _, err := holder.API().Endorse(t.Context(), api.EndorseRequest{Target: db.ByDigest()}); err != nil {
			t.Errorf("endorsing a cached image in an outage: %v", err)
		}
	})
}

// One HEAD covers an image with its platforms for good. A member's copy and a tag's answer need none.
func TestDigestCostsOneHead(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2), w.Registry.PushOfficial("org/app:1")
		neighbour := site.Add(world.NoSecret)
		byDigest, byTag := w.Registry.Tag("org/copy:1", app), w.Registry.Tag("org/third:1", app)
		pull := func(m *world.Member, name string) (requests int) {
			before := w.Registry.Requests("/manifests/sha256:")
			m.Containerd().On(runtime.GOARCH).Pull(name).WantImage(app)
			return w.Registry.Requests("/manifests/sha256:") - before
		}
		pull(site[0], app.Name)
		for _, c := range []struct {
			what     string
			m        *world.Member
			name     string
			requests int
		}{
			{"a member's image", site[1], app.ByDigest(), 0},
			{"a neighbour's image", neighbour, app.ByDigest(), 1},
			{"another repository's digest", site[0], byDigest.ByDigest(), 1},
			{"another repository's tag", site[0], byTag.Name, 0},
		} {
			if got := pull(c.m, c.name); got != c.requests {
				t.Errorf("%s costs %d requests by digest, want %d", c.what, got, c.requests)
			}
		}

		moved := w.Registry.Push("org/third:1", 1000)
		site[0].Pull(moved.Name).WantImage(moved)
		site[1].Stop()
		neighbour.Stop()
		site[0].Restart()
		w.Registry.Fail(http.StatusServiceUnavailable)
		for _, img := range []*world.Image{byDigest, byTag} {
			if got := pull(site[0], img.ByDigest()); got != 0 {
				t.Errorf("after a restart, %s costs %d requests", img.ByDigest(), got)
			}
		}
	})
}

func TestNeighbourCountsInOutage(t *testing.T) {
	for name, fail := range map[string]func(*world.Registry) (undo func()){
		"silent": (*world.Registry).Silence,
		"503":    func(r *world.Registry) func() { return r.Fail(http.StatusServiceUnavailable) },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site, app := w.Site(2, world.NoSecret), w.Registry.PushOfficial("org/app:1")
				site[0].Containerd().On(runtime.GOARCH).Pull(app.Name).WantImage(app)
				fail(w.Registry)
				client := site[1].Containerd().On(runtime.GOARCH)
				client.Pull(app.ByDigest()).WantImage(app).WantWithin(6 * time.Second)
				_, err := site[1].API().Endorse(t.Context(), api.EndorseRequest{Target: app.ByDigest()})
				if !errors.Is(err, api.ErrUpstream) {
					t.Errorf("endorsing on a neighbour's word gives %v, want the outage", err)
				}
				site[0].Stop()
				time.Sleep(2 * time.Minute)
				client.Pull(app.ByDigest()).WantImage(app).WantWithin(time.Second)
			})
		})
	}
}

// cacheAsBefore leaves what earlier versions stored when source had sent img for a pull by digest.
func cacheAsBefore(t *sim.T, m *world.Member, name string, img *world.Image, source access.Source) upstream.Ref {
	t.Helper()
	x := m.Node.Primary()
	ref, err := upstream.ParseRef(name)
	origin := access.Origin{Source: source, Scope: access.Public, Repository: ref.Repository()}
	for d := range img.Blobs {
		b, readErr := os.ReadFile(img.Path(d))
		_, putErr := x.Content.PutBytes(t.Context(), b)
		err = errors.Join(err, readErr, putErr, x.Transfers.Origins.Add(d, origin))
	}
	if err := errors.Join(err, x.Pulled.Add(ref.Name(), img.Root)); err != nil {
		t.Fatal(err)
	}
	return ref
}

func wantAtRisk(t *sim.T, m *world.Member, name, reason string) {
	t.Helper()
	f, err := m.API().Forecast(t.Context(), api.ForecastRequest{Images: []string{name}})
	if err != nil || len(f.AtRisk) != 1 || !strings.Contains(f.AtRisk[0].Reason, reason) {
		t.Errorf("Forecast(%s) = %+v, %v; want the reason %q", name, f, err, reason)
	}
}

func TestDigestsThatEarlierVersionsCached(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		m := site[0]
		base, foreign := w.Registry.Push("org/base:1", 1000), w.Registry.Push("stranger/tool:1", 1000)
		planted := withDigestOf(base, foreign)
		cacheAsBefore(t, m, planted, foreign, access.FromSwarm)
		var kept []*world.Image
		for _, source := range []access.Source{access.FromRegistry, access.FromMember, access.FromNeighbour} {
			img := w.Registry.Push("org/base:old", 1000)
			cacheAsBefore(t, m, img.ByDigest(), img, source)
			kept = append(kept, img)
		}
		tag := cacheAsBefore(t, m, base.Name, base, access.FromSwarm)
		m.Node.Primary().Tags.RememberTag(tag, pulled.TagRecord{Root: base.Root, Checked: time.Now()})

		undo := w.Registry.Fail(http.StatusServiceUnavailable)
		for _, img := range append(kept, base) {
			m.Pull(img.ByDigest()).WantImage(img)
		}
		for _, member := range site {
			member.Pull(planted).WantNothing()
		}
		wantAtRisk(t, m, planted, "has not confirmed")
		undo()

		m.Pull(planted).WantStatus(http.StatusNotFound)
		m.Containerd().PullBlob(base.Name, foreign.Root.Digest).WantStatus(http.StatusNotFound)
		if said, err := m.API().Endorse(t.Context(), api.EndorseRequest{Target: foreign.Root.Digest.String()}); err == nil {
			t.Errorf("the digest alone was endorsed as %s", said.Image)
		}
		public, err := m.Node.Primary().Puller.PublicImages(func(string) bool { return true })
		for _, img := range public {
			if img.Root.Digest == foreign.Root.Digest {
				t.Errorf("guests are offered %s", planted)
			}
		}
		if err != nil || len(public) == 0 {
			t.Errorf("PublicImages = %v, %v; want the repository's own", public, err)
		}
	})
}

// A signature follows its image, although a neighbour sends it.
func TestReferrerNeedsNoHead(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, app := w.Site(2, world.NoSecret), w.Registry.Push("org/app:1", 1000)
		w.Registry.Sign(app, world.Referrer)
		for i, m := range site {
			m.Pull(app.Name).WantImage(app)
			before := w.Registry.Requests("/manifests/sha256:")
			if p := m.Skopeo().Verify(app); p.Err != nil {
				t.Fatal(p)
			}
			if got := w.Registry.Requests("/manifests/sha256:") - before; i > 0 && got != 0 {
				t.Errorf("the neighbour's signature costs %d requests by digest, want 0", got)
			}
		}
	})
}

// A neighbour's word lasts through the outage, and ends for good when the registry says that it lacks the image.
func TestRegistryOverrulesNeighbour(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1)
		m, neighbour := site[0], site.Add(world.NoSecret)
		db, base := w.Registry.Push("org/db:1", 1000), w.Registry.Push("org/base:1", 1000)
		name := withDigestOf(base, db)
		neighbour.Pull(db.Name).WantImage(db)
		m.Pull(db.Name).WantImage(db)

		undo := w.Registry.Fail(http.StatusServiceUnavailable)
		m.Pull(name).WantImage(db)
		neighbour.Stop()
		m.Restart()
		m.Pull(name).WantImage(db)
		undo()
		m.Pull(base.Name).WantImage(base)
		m.Pull(name).WantStatus(http.StatusNotFound)

		w.Registry.Fail(http.StatusServiceUnavailable)
		neighbour.Start()
		m.Pull(name).WantNothing()
	})
}
