package scenarios

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// forGuests has a node wait for a proxy.
func forGuests(cfg *node.Config, show ...string) {
	cfg.Guests = guests.Config{Name: fixture.GuestHost, Listen: "127.0.0.1:0", Show: show, Contact: "abuse@alice.example"}
}

func guestsOf(t testing.TB, n *testnet.Node) *api.GuestsStatus {
	t.Helper()
	s, err := fixture.APIOf(n).Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s.Guests
}

// proxyOf stands for the web server in front of a node.
type proxyOf struct {
	t testing.TB
	n *testnet.Node
}

func (p proxyOf) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Scheme = "http"
	req.Header.Set("X-Forwarded-For", fixture.GuestAddress)
	return (&http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		return sim.Dial(p.t, guestsOf(p.t, p.n).Listen)
	}}).RoundTrip(req)
}

// gets wants a status and words; those after a "!" must not be there.
func (p proxyOf) gets(path string, status int, words ...string) {
	p.t.Helper()
	fixture.WantResponse(p.t, &http.Client{Transport: p}, "https://"+fixture.GuestHost+path, status, words...)
}

// image wants one status for an image by its tag, by its digest, and for a layer of it.
func (p proxyOf) image(repo, tag string, l *testnet.Layout, layer digest.Digest, status int, words ...string) {
	p.t.Helper()
	for _, path := range []string{"/manifests/" + tag, "/manifests/" + l.Root.Digest.String(), "/blobs/" + layer.String()} {
		p.gets("/v2/"+repo+path, status, words...)
	}
	p.gets("/"+repo+":"+tag, status, words...)
}

func sized(t testing.TB, seed uint64) (*testnet.Layout, digest.Digest) {
	t.Helper()
	l := testnet.Image{Seed: seed, Layers: []int64{5000}}.Lay(t)
	return l, fixture.LayerOfSize(t, l, 5000)
}

// Guests get only local images that the owner exposes, and cannot make the node send requests.
func TestThreatGuestReachesFurther(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		public, private, unshown := fixture.NewOrigin(t), fixture.NewOrigin(t), fixture.NewOrigin(t)
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				loggedIn(cfg)
				forGuests(cfg, "bob/a*", public.Host+"/org/app", private.Host+"/*", "docker.io/library/*")
			}
		}).Start().Connect().AwaitPeers(1)
		alice, bob := net.Node(0), net.Node(1)
		guest := proxyOf{t, alice}

		app, appLayer := sized(t, 4701)
		alice.PublishLayout("app:1.0", app)
		guest.image("app", "1.0", app, appLayer, 200)
		guest.image("me/app", "1.0", app, appLayer, 200)

		var bobs [3]*testnet.Layout
		var bobsLayers [3]digest.Digest
		for i, ref := range []string{"app:1", "app:2", "tool:1"} {
			bobs[i], bobsLayers[i] = sized(t, 4710+uint64(i))
			p := bob.PublishLayout(ref, bobs[i])
			if err := fixture.APIOf(alice).SetAlias(t.Context(), api.Alias{Name: "bob", Author: p.Author}); err != nil {
				t.Fatal(err)
			}
			if alice.AwaitSearch(ref[:3], p.Digest); i != 1 {
				alice.Fetch("bob/" + ref)
			}
		}
		guest.image("bob/app", "1", bobs[0], bobsLayers[0], 200)
		guest.image("bob/app", "2", bobs[1], bobsLayers[1], 404)  // not stored locally
		guest.image("bob/tool", "1", bobs[2], bobsLayers[2], 404) // hidden from guests
		guest.gets("/bob/app", 200, `content="noindex"`, `href="mailto:abuse@alice.example"`, "Report this image")
		guest.gets("/app", 200, "!noindex", "dockchain fetch 'magnet:", "!x.dc", "!127.0.0.1", "linux/amd64")

		hidden := []digest.Digest{bobsLayers[0], bobsLayers[2]}
		for i, o := range []*fixture.Origin{public, private, unshown} {
			l, layer := sized(t, 4720+uint64(i))
			later, laterLayer := sized(t, 4730+uint64(i))
			o.Push(l, "1")
			if o.Push(later, "2"); o == private {
				o.RequireLogin()
			}
			fixture.PullThrough(t, alice, o.Host+"/org/app:1")
			hidden = append(hidden, layer)
			if o == public {
				testnet.Await(t, "the image to be known as public", func() bool {
					res, err := (&http.Client{Transport: guest}).Head("https://" + fixture.GuestHost + "/v2/" + o.Host + "/org/app/manifests/1")
					return err == nil && res.Body.Close() == nil && res.StatusCode == 200
				})
				guest.image(o.Host+"/org/app", "1", l, layer, 200)
			}
			defer func(asked int) {
				if now := o.Count("GET", "/v2/org/app/manifests/2") + o.Count("HEAD", "/v2/org/app/manifests/2") + o.Count("GET", o.BlobPath(laterLayer)); now != asked {
					t.Errorf("registry %d was asked %d times for a guest", i, now-asked)
				}
			}(o.Count("HEAD", "/v2/org/app/manifests/2"))
			if guest.image(o.Host+"/org/app", "2", later, laterLayer, 404); o != public {
				guest.image(o.Host+"/org/app", "1", l, layer, 404)
			}
		}
		guest.gets("/v2/docker.io/library/x/manifests/latest", 404)

		draft, err := random.Image(100, 1)
		if err == nil {
			err = remote.Write(fixture.RepoAt(t, alice, "me/app").Repo.Tag("draft"), draft)
		}
		m, merr := draft.Manifest()
		if err != nil || merr != nil {
			t.Fatal(err, merr)
		}
		guest.gets("/v2/app/manifests/draft", 404)
		for _, d := range append(hidden, digest.Digest(m.Layers[0].Digest.String())) {
			guest.gets("/v2/app/blobs/"+d.String(), 404) // a digest alone opens nothing
		}
		guest.gets("/v2/app/tags/list", 200, `"tags":["1.0"]`)
		guest.gets("/v2/bob/app/tags/list", 200, `"tags":["1"]`)
		guest.gets("/v2/_catalog", 200, `["`+public.Host+`/org/app","app","bob/app"]`)
		guest.gets("/v2/_catalog?n=1&last=app", 200, `["bob/app"]`)
		guest.gets("/v1/search?q=apps", 200, `"name":"app"`, `"name":"bob/app"`)
		guest.gets("/?q=me/app:1", 200, `href="/app"`)
		guest.gets("/?q=bob/app", 200, `href="/bob/app"`, `!href="/app"`, "!app:2")
		guest.gets("/v1/search?q=app:2", 200, `"num_results":0`)
		guest.gets("/v1/search?q=tools", 200, `"num_results":0`)
		guest.gets("/?q=BOB", 200, `href="/bob/app"`, `!href="/app"`, "!tool")
		if shown, err := fixture.APIOf(alice).Show(t.Context(), "bob/app:2"); err != nil || shown.Local {
			t.Errorf("a guest made the node fetch an image: %v", err)
		}

		if _, err := fixture.APIOf(alice).Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1.0", Reason: "broken"}); err != nil {
			t.Fatal(err)
		}
		guest.image("app", "1.0", app, appLayer, 403, "broken")
		guest.gets("/", 200, `!href="/app"`)
	})
}

// A guest can pull an image with its platforms and signatures. The pull is counted, but the address is not stored.
func TestGuestsAreCounted(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		alice := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { forGuests(cfg) }).Start().Node(0)
		guest, c, mine := proxyOf{t, alice}, fixture.APIOf(alice), fixture.RepoAt(t, alice, "me/app")
		index, err := random.Index(1000, 1, 2)
		if err == nil {
			err = remote.WriteIndex(mine.Repo.Tag("1.0"), index)
		}
		if err != nil {
			t.Fatal(err)
		}
		sbom, _ := mine.Attach(index).Digest()
		root, _ := index.Digest()
		p, err := c.Publish(t.Context(), api.PublishRequest{Source: "blobs:" + root.String(), As: "me/app:1.0", Readme: "# Hello\n\nread **this**"}, nil)
		if want := (api.ForGuests{Image: fixture.GuestHost + "/app:1.0", Page: "https://" + fixture.GuestHost + "/app"}); err != nil || *p.Guests != want {
			t.Fatalf("%+v, %v", p.Guests, err)
		}
		repo, err := name.NewRepository(fixture.GuestHost + "/app")
		if err != nil {
			t.Fatal(err)
		}
		all, _ := index.IndexManifest()
		guest.gets("/v2/app/manifests/1.0", 200)
		for _, m := range all.Manifests {
			guest.gets("/v2/app/manifests/"+m.Digest.String(), 200)
		}
		list, err := remote.Referrers(repo.Digest(p.Digest), remote.WithTransport(guest))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := list.IndexManifest(); err != nil || len(got.Manifests) != 1 || got.Manifests[0].Digest != sbom {
			t.Errorf("what refers to the image: %+v, %v", got, err)
		}
		guest.gets("/v2/app/manifests/"+sbom.String(), 200)
		guest.gets("/v2/app/tags/list", 200, `["1.0"]`)
		guest.gets("/app", 200, "<strong>this</strong>", p.Author, `property="og:title"`, "!pulls")

		alice.Restart()
		c = fixture.APIOf(alice)
		stats, err := c.Repository(t.Context(), "me/app")
		if g := guestsOf(t, alice); err != nil || g.Pulls != 1 || g.Bytes == 0 || g.Limit != 10e9 || stats.Pulls != 1 ||
			!slices.ContainsFunc(stats.ByTag, func(s api.StatsTag) bool { return s.Tag == "1.0" && s.Pulls == 1 }) ||
			!slices.ContainsFunc(stats.ByActor, func(s api.StatsActor) bool { return s.Name == "guests" && s.Pulls == 1 }) {
			t.Errorf("one pull is %+v, and %+v, %v", g, stats, err)
		}

		limits, err := c.SetLimits(t.Context(), api.LimitsRequest{LimitsChange: api.LimitsChange{Classes: map[string]swarmdefs.Rates{"guests": {Upload: 2e6}}}, Pause: true})
		if last := limits.Classes[len(limits.Classes)-1]; err != nil || last.Name != "guests" || last.Upload != 2e6 {
			t.Errorf("the limits are %+v, %v", limits, err)
		}
		guest.gets("/v2/app/blobs/"+p.Digest, 503, "paused")
		alice.Stop()
		if alice.Log(fixture.GuestAddress) || hasOnDisk(t, alice.Home(), fixture.GuestAddress) {
			t.Error("the address of a guest was written")
		}
	})
}

// hasOnDisk reports whether a file below a directory has a text.
func hasOnDisk(t testing.TB, dir, text string) (has bool) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		b, err := io.ReadAll(io.LimitReader(f, 16<<20)) // larger ones are room that the database has set aside
		has = has || bytes.Contains(b, []byte(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return has
}

func TestGuestLacksALayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		alice := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { forGuests(cfg) }).Start().Node(0)
		l, layer := sized(t, 4740)
		alice.PublishLayout("app:1.0", l)
		if err := os.Remove(filepath.Join(alice.Home(), "blobs", "sha256", layer.Encoded())); err != nil {
			t.Fatal(err)
		}
		proxyOf{t, alice}.gets("/v2/app/blobs/"+layer.String(), 404, "a file was removed", "dockchain fetch 'magnet:", "!"+alice.Home())
	})
}
