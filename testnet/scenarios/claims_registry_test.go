package scenarios

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// runRegistryAt makes a domain answer as a registry that has the unsigned image app:1, and returns its digest.
func runRegistryAt(t *sim.T, l *fixture.ClaimLab, domain string) string {
	t.Helper()
	reg := fixture.NewMemoryRegistry()
	send := func(method, path, body string) {
		req, res := httptest.NewRequest(method, "/v2/app/"+path, strings.NewReader(body)), httptest.NewRecorder()
		req.Header.Set("Content-Type", ocispec.MediaTypeImageManifest)
		if reg.ServeHTTP(res, req); res.Code != http.StatusCreated {
			t.Fatalf("%s %s: %d %s", method, path, res.Code, res.Body)
		}
	}
	config := digest.FromString("{}").String()
	manifest := `{"schemaVersion":2,"mediaType":"` + ocispec.MediaTypeImageManifest + `","layers":[],` +
		`"config":{"mediaType":"` + ocispec.MediaTypeImageConfig + `","size":2,"digest":"` + config + `"}}`
	send(http.MethodPost, "blobs/uploads/?digest="+config, "{}")
	send(http.MethodPut, "manifests/1", manifest)
	l.Web.Handle(domain, reg)
	return digest.FromString(manifest).String()
}

func requireOf(t *sim.T, n *testnet.Node, signatures int, images, person string) {
	t.Helper()
	rule := api.TrustRule{Images: images, Signatures: signatures, Of: []string{person}}
	if _, err := fixture.APIOf(n).Require(t.Context(), rule); err != nil {
		t.Fatal(err)
	}
}

func wantRules(t *sim.T, n *testnet.Node, want ...string) {
	t.Helper()
	s, err := fixture.APIOf(n).Trusted(t.Context())
	var got []string
	for _, r := range s.Rules {
		got = append(got, r.Images)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("the rules are for %q, %v; want %q", got, err, want)
	}
}

// The two rules for a domain and its author act as one.
func TestRuleForDomainAndAuthor(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		bob := fixture.APIOf(l.Bob)
		pub := l.Alice.Publish("nightly:1", fixture.TinyImage(4513))
		l.Prove(l.Alice, "alice.example")
		l.WantFetch("alice.example/nightly:1", pub.Digest)
		fixture.Trust(t, l.Bob, map[string]*testnet.Node{"carol": l.Carol})

		requireOf(t, l.Bob, 1, "alice.example/*", "carol")
		l.WantFetchError("alice.example/nightly:1", "carol")
		requireOf(t, l.Bob, 0, "alice.example/nightly", "carol")
		wantRules(t, l.Bob, pub.Author+"/*", "alice.example/*", pub.Author+"/nightly")
		l.WantFetch("alice.example/nightly:1", pub.Digest)
		if _, err := bob.Unrequire(t.Context(), "alice.example/*"); err != nil {
			t.Fatal(err)
		}
		wantRules(t, l.Bob, pub.Author+"/nightly")

		requireOf(t, l.Bob, 1, "alice.example/*", "carol")
		if _, err := bob.Trust(t.Context(), api.TrustRequest{Name: "alice.example"}); err != nil {
			t.Fatal(err)
		}
		wantRules(t, l.Bob, pub.Author+"/nightly", "alice.example/*")
		l.WantFetch("alice.example/nightly:1", pub.Digest)
	})
}

// A rule for a domain can be changed and removed by any name of its author.
func TestRuleForDomainByAlias(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		pub := l.Alice.Publish("app:1", fixture.TinyImage(4516))
		l.Prove(l.Alice, "alice.example")
		l.WantFetch("alice.example/app:1", pub.Digest)
		fixture.Trust(t, l.Bob, map[string]*testnet.Node{"alice": l.Alice, "carol": l.Carol})
		for _, name := range []string{"alice", pub.Author} {
			requireOf(t, l.Bob, 1, "alice.example/*", "carol")
			l.WantFetchError("alice/app:1", "carol")
			requireOf(t, l.Bob, 1, name+"/*", "alice")
			l.WantFetch("alice/app:1", pub.Digest)
			wantRules(t, l.Bob, name+"/*", "alice.example/*")
			if _, err := fixture.APIOf(l.Bob).Unrequire(t.Context(), name+"/*"); err != nil {
				t.Fatal(err)
			}
			wantRules(t, l.Bob)
		}
	})
}

// A host that drops its proof does not end a rule for a domain that is also an alias.
func TestRuleOutlastsProof(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		l.Alice.Publish("app:1", fixture.TinyImage(4514))
		fixture.Trust(t, l.Bob, map[string]*testnet.Node{"carol": l.Carol})
		requireOf(t, l.Bob, 1, "alice.example/*", "carol")
		l.Prove(l.Alice, "alice.example")
		if err := fixture.APIOf(l.Bob).SetAlias(t.Context(), api.Alias{Name: "alice.example"}); err != nil {
			t.Fatal(err)
		}
		l.Web.Handle("alice.example"+fixture.WellKnown, nil)
		l.AdvanceClock(8*fixture.Day, "nobody")
		l.WantFetchError("alice.example/app:1", "carol")
	})
}

func TestBlockOutlastsClaim(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		const repo = "alice.example/app"
		ctx, bob := t.Context(), fixture.APIOf(l.Bob)
		runRegistryAt(t, l, "alice.example")
		if _, err := bob.Block(ctx, api.BlockRequest{Target: repo, Reason: "malware"}); err != nil {
			t.Fatal(err)
		}
		l.Web.Handle("alice.example", nil)
		app, other := l.Alice.Publish("app:1", fixture.TinyImage(4516)), l.Alice.Publish("team/app:1", fixture.TinyImage(4517))
		l.Prove(l.Alice, "alice.example")
		l.AdvanceClock(fixture.Day, "named")
		l.WantFetch("alice.example/team/app:1", other.Digest)
		if _, err := bob.Fetch(ctx, api.FetchRequest{Target: repo + ":1"}, nil); err == nil || !strings.Contains(err.Error(), "malware") {
			t.Errorf("the fetch gives %v, want the block's reason", err)
		}
		if _, err := bob.Unblock(ctx, repo); err != nil {
			t.Fatal(err)
		}
		l.WantFetch(repo+":1", app.Digest)
	})
}

// What a node has from a registry can be removed by its listed name after an author has claimed that domain.
func TestRemoveAfterClaim(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		const name = "alice.example/app:1"
		ctx, bob := t.Context(), fixture.APIOf(l.Bob)
		cached := runRegistryAt(t, l, "alice.example")
		for _, follow := range []bool{false, true} {
			if _, err := bob.Pin(ctx, api.PinRequest{Target: name, Follow: follow}, nil); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := bob.Share(ctx, api.ShareRequest{Name: name}, nil); err != nil {
			t.Fatal(err)
		}
		l.Web.Handle("alice.example", nil)
		pub := l.Alice.Publish("app:1", fixture.TinyImage(4515))
		l.Prove(l.Alice, "alice.example")
		l.AdvanceClock(fixture.Day, "named")
		l.WantFetch(name, pub.Digest)

		if err := bob.Unpin(ctx, name); err != nil {
			t.Errorf("unpin: %v", err)
		}
		if left, err := bob.Pins(ctx); err != nil || len(left.Pins)+len(left.Follows) > 0 {
			t.Errorf("after unpin, the pins are %+v, %v", left, err)
		}
		if err := bob.Unshare(ctx, name); err != nil {
			t.Errorf("unshare: %v", err)
		}
		for _, want := range []string{pub.Digest, cached} {
			if got, err := bob.Remove(ctx, api.RemoveRequest{Image: name}); err != nil || got.Digest != want {
				t.Errorf("rm removed %q, %v; want %s", got.Digest, err, want)
			}
		}
	})
}

// A tag that was followed before and after the claim is one follow, even until its next check joins the two.
func TestUnpinEndsFollowAcrossClaim(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		follow := api.PinRequest{Target: "alice.example/app:1", Follow: true}
		runRegistryAt(t, l, "alice.example")
		pin(t, l.Bob, follow)
		l.Web.Handle("alice.example", nil)
		pub := l.Alice.Publish("app:1", fixture.TinyImage(4518))
		l.Prove(l.Alice, "alice.example")
		bob := fixture.APIOf(l.Bob)
		if err := bob.SetAlias(t.Context(), api.Alias{Name: "alice.example"}); err != nil {
			t.Fatal(err)
		}
		l.WantFetch(follow.Target, pub.Digest)
		pin(t, l.Bob, follow)

		if err := bob.Unpin(t.Context(), follow.Target); err != nil {
			t.Errorf("unpin: %v", err)
		}
		if left, err := bob.Pins(t.Context()); err != nil || len(left.Pins)+len(left.Follows) > 0 {
			t.Errorf("after unpin, the pins are %+v, %v", left, err)
		}
	})
}
