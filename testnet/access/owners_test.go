package access

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A namespaceLab has Alice's namespace, which is also her keeper, and Bob's node, which meets no peer.
type namespaceLab struct {
	world.KeptNamespace
	t        *sim.T
	registry *world.Registry
	bob      *world.Member
}

func newNamespaceLab(t *sim.T) *namespaceLab {
	w := world.New(t)
	l := &namespaceLab{KeptNamespace: w.Registry.AddKeptNamespace("alice"), t: t, registry: w.Registry, bob: w.Stranger()}
	w.Partition(l.Author)
	return l
}

// ship releases img as REPO:TAG, and pushes it under the same name.
func (l *namespaceLab) ship(name string, spec testnet.Image) *world.Image {
	img := l.Author.PublishImage(name, spec.Lay(l.t))
	l.Upload()
	return l.registry.Tag("alice/"+name, img)
}

// readLog gives Bob her newest log.
func (l *namespaceLab) readLog() {
	l.t.Helper()
	l.Upload()
	time.Sleep(5 * time.Second) // an answer is reused for a moment
	if err := l.bob.API().SetAlias(l.t.Context(), api.Alias{Name: "alice", Author: l.Name}); err != nil {
		l.t.Fatal(err)
	}
}

func small(seed uint64, platforms ...string) testnet.Image {
	return testnet.Image{Seed: seed, Layers: []int64{500}, Platforms: platforms}
}

func revoke(t *sim.T, author *world.Member, target string) {
	t.Helper()
	if _, err := author.API().Revoke(t.Context(), api.RevokeRequest{Target: target, Reason: revocationReason}); err != nil {
		t.Fatal(err)
	}
}

// wantRevoked checks that m refuses name in each way, with the author's reason.
func wantRevoked(t *sim.T, m *world.Member, name string) {
	t.Helper()
	_, err := fetch(t, m, name)
	wantError(t, "fetch "+name, err, api.ErrRejected, revocationReason)
	_, err = m.API().Pin(t.Context(), api.PinRequest{Target: name}, nil)
	wantError(t, "pin "+name, err, api.ErrRejected, revocationReason)
	m.Pull(name).WantStatus(http.StatusForbidden)
}

// These ways need no download, or do not pull.
func TestOwnersRevocationCoversStoredImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		bad, stick := l.ship("app:1", small(1)), "oci:"+t.TempDir()
		l.bob.Pull(bad.Name).WantImage(bad)
		export := api.StickExportRequest{Export: stick, Targets: []api.StickTarget{{Name: bad.Name}}}
		if _, err := l.bob.API().ExportStick(t.Context(), export, nil); err != nil {
			t.Fatal(err)
		}
		revoke(t, l.Author, bad.Root.Digest.String())
		l.readLog()

		for _, req := range []api.PinRequest{
			{Target: bad.Name, NoFetch: true},
			{Target: bad.ByDigest(), NoFetch: true},
			{Target: bad.Name, NoFetch: true, Follow: true},
		} {
			_, err := l.bob.API().Pin(t.Context(), req, nil)
			wantError(t, fmt.Sprintf("Pin(%+v)", req), err, api.ErrRejected, revocationReason)
		}
		_, err := l.bob.API().Share(t.Context(), api.ShareRequest{Name: bad.Name}, nil)
		wantError(t, "share", err, api.ErrRejected, revocationReason)
		_, err = l.bob.API().Endorse(t.Context(), api.EndorseRequest{Target: bad.Name})
		wantError(t, "endorse", err, api.ErrRejected, revocationReason)
		got, err := l.bob.API().ImportStick(t.Context(), api.StickImportRequest{Source: stick}, nil)
		if err != nil || len(got.Images) != 1 || !strings.Contains(got.Images[0].Error, revocationReason) {
			t.Errorf("ImportStick() = %+v, %v; want the image refused as revoked", got, err)
		}
	})
}

func TestOwnersRevocationsNeedNoRule(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		bad, tidied := l.ship("app:1", small(1, "linux/amd64", "linux/arm64")), l.ship("app:2", small(2))
		l.ship("app:3", small(3))
		l.readLog()
		l.bob.Pull(bad.Name).WantImage(bad)
		platform, err := fetch(t, l.bob, bad.Name)
		if err != nil || platform.ReleasedBy != "alice" {
			t.Fatalf("fetch gives an image that %q has released, %v; want alice", platform.ReleasedBy, err)
		}

		for _, target := range []string{bad.Root.Digest.String(), "me/app:2", "me/app:3"} {
			revoke(t, l.Author, target)
		}
		l.Author.Publish("app:2", 500) // the fix, which the registry lacks
		l.readLog()
		unreleased := l.registry.Push("alice/app:3", 500)
		asked := l.registry.Requests("/dockchain/")
		for _, name := range []string{bad.Name, bad.ByDigest(), l.Name + "/app@" + platform.Digest, tidied.Name} {
			wantRevoked(t, l.bob, name)
		}
		if more := l.registry.Requests("/dockchain/") - asked; more > 0 {
			t.Errorf("that took %d requests for her log, want none", more)
		}
		_, err = l.bob.API().Verify(t.Context(), l.Name+"/app@"+platform.Digest, nil)
		wantError(t, "verify", err, api.ErrRejected, revocationReason)
		if s, err := l.bob.API().Show(t.Context(), bad.Name); err != nil || !strings.Contains(s.Revoked, revocationReason) {
			t.Errorf("show says that it is revoked for %q, %v", s.Revoked, err)
		}
		l.bob.Pull(tidied.ByDigest()).WantImage(tidied)
		if got, err := fetch(t, l.bob, unreleased.Name); err != nil || got.ReleasedBy != "" {
			t.Errorf("a revoked tag with another image: fetch names %q, %v; want nobody", got.ReleasedBy, err)
		}
	})
}

// Docker asks only for layers if it has the manifest.
func TestOwnersRevocationCoversLayers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		bad := l.ship("app:1", small(1))
		l.bob.Pull(bad.Name).WantImage(bad)
		revoke(t, l.Author, bad.Root.Digest.String())
		l.readLog()
		l.bob.Containerd().PullBlob(bad.Name, fixture.LargestBlob(bad.Layout)).WantStatus(http.StatusForbidden)
	})
}

func TestRuleAsksOwnersKeeper(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		first := l.ship("app:1", small(1))
		l.readLog()
		_, err := l.bob.API().Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{l.Author.Author()}})
		if err == nil {
			_, err = l.bob.API().Require(t.Context(), api.TrustRule{Images: l.Name + "/*", Signatures: 1, Of: []string{"alice"}})
		}
		if err != nil {
			t.Fatal(err)
		}
		l.bob.Pull(first.Name).WantImage(first)
		time.Sleep(time.Second)
		second := l.ship("app:2", small(2))
		l.bob.Pull(second.Name).WantImage(second)

		revoke(t, l.Author, first.Root.Digest.String())
		l.Upload()
		time.Sleep(keeperPause)
		l.bob.Pull(first.Name).WantStatus(http.StatusForbidden)
	})
}

// Once an address has spent its limit at Docker Hub, every GET of a manifest fails. ECR Public allows one request for a
// manifest each second.
func TestReadersPassKeepersLimits(t *testing.T) {
	for name, newLimit := range map[string]func() func(*http.Request) bool{
		"spent": func() func(*http.Request) bool {
			return func(req *http.Request) bool { return req.Method == http.MethodGet }
		},
		"each second": func() func(*http.Request) bool {
			limit := rate.NewLimiter(1, 1)
			return func(*http.Request) bool { return !limit.Allow() }
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				alice := w.Registry.AddKeptNamespace("alice")
				byLink, byAlias := w.Stranger(), w.Stranger()
				for _, m := range []*world.Member{alice.Author, byLink, byAlias} {
					w.Partition(m)
				}
				shown, err := alice.Author.API().Show(t.Context(), alice.Author.Publish("app:1", 500).Name)
				if err != nil {
					t.Fatal(err)
				}
				alice.Upload()
				isLimited := newLimit()
				w.Registry.Refuse("manifests", http.StatusTooManyRequests, func(req *http.Request) bool {
					return strings.Contains(req.URL.Path, "/manifests/") && isLimited(req)
				})
				if _, err := fetch(t, byLink, shown.Magnet); err != nil {
					t.Errorf("fetch of her link: %v", err)
				}
				if err := byAlias.API().SetAlias(t.Context(), api.Alias{Name: "alice", Author: alice.Name}); err != nil {
					t.Errorf("alias add: %v", err)
				}
				if _, err := byAlias.API().Trust(t.Context(), api.TrustRequest{Name: "alice"}); err != nil {
					t.Errorf("trust add: %v", err)
				}

				revoke(t, alice.Author, "me/app:1")
				time.Sleep(keeperPause)
				alice.Upload()
				_, err = fetch(t, byLink, shown.Magnet)
				wantError(t, "fetch of her link", err, api.ErrRejected, revocationReason)
				_, err = fetch(t, byAlias, "alice/app:1")
				wantError(t, "fetch by her alias", err, api.ErrRejected, revocationReason)
			})
		})
	}
}

// HEAD shows that a log has changed, but neither its manifest nor the copy of that can be read.
func TestChangedLogThatCannotBeRead(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newNamespaceLab(t)
		app := l.ship("app:1", small(1))
		l.readLog()
		got, err := fetch(t, l.bob, "alice/app:1")
		if err != nil {
			t.Fatal(err)
		}
		revoke(t, l.Author, "me/app:1")
		l.Upload()
		l.bob.Restart()
		mend := l.registry.Refuse("GET of the log", http.StatusTooManyRequests, func(req *http.Request) bool {
			return req.Method == http.MethodGet && strings.Contains(req.URL.Path, "/dockchain/")
		})
		for _, target := range []string{"alice/app:1", "alice/app@" + got.Digest, got.Magnet, app.Name} {
			_, err := l.bob.API().Verify(t.Context(), target, nil)
			wantError(t, "verify "+target, err, api.ErrUnchecked, l.Name+" has changed")
			_, err = fetch(t, l.bob, target)
			wantError(t, "fetch "+target, err, api.ErrUnchecked, l.Name+" has changed")
			_, err = l.bob.API().Pin(t.Context(), api.PinRequest{Target: target}, nil)
			wantError(t, "pin "+target, err, api.ErrUnchecked, l.Name+" has changed")
		}
		for _, name := range []string{"alice/app:1", app.Name} {
			fixture.WantWords(t, "the pull's warning", l.bob.Pull(name).WantImage(app).Warning, "has changed", "as of 20")
		}

		mend()
		mend = l.registry.Refuse("the log", http.StatusNotFound, hasPath("/manifests/log"))
		time.Sleep(keeperPause)
		_, err = l.bob.API().Verify(t.Context(), "alice/app:1", nil)
		wantError(t, "verify without the log", err, api.ErrUnchecked, l.Name+" has changed")

		mend()
		time.Sleep(keeperPause)
		_, err = fetch(t, l.bob, "alice/app:1")
		wantError(t, "fetch", err, api.ErrRejected, revocationReason)
	})
}
