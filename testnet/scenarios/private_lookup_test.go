package scenarios

import (
	"net/http"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A request that names no network signs in the image's network, although the image was pushed to the open one.
func TestThreatStatementDisclosesPrivateImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		c, image := clientOf(n), smallImage(t, 6101)
		fixture.AddNetwork(t, c, api.NetworkRequest{Name: "acme"})
		pushLayout(t, n.Addresses().Registry, "me/draft", "1", image)
		p, err := fixture.TryPublish(t, c.In("acme"), "me/plan:1", image)
		if err != nil {
			t.Fatal(err)
		}
		for _, target := range []string{p.Digest, "me/draft:1", "me/draft@" + p.Digest, p.Author + "/plan:1", p.Magnet} {
			said, err := c.Endorse(t.Context(), api.EndorseRequest{Target: target})
			if err != nil || said.Author != p.Author {
				t.Errorf("endorsing %s: %+v, %v", target, said, err)
			}
			req := api.AttestRequest{Target: target, PredicateType: "https://example.org/review", Predicate: []byte("{}")}
			if said, err = c.Attest(t.Context(), req); err != nil || said.Author != p.Author {
				t.Errorf("attesting %s: %+v, %v", target, said, err)
			}
		}
		if got, err := c.Revoke(t.Context(), api.RevokeRequest{Target: p.Digest}); err != nil || got.Author != p.Author {
			t.Errorf("revoking: %+v, %v", got, err)
		}
	})
}

func TestThreatBlockedImageServedByAnotherNetwork(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		c, image := clientOf(n), smallImage(t, 6102)
		fixture.AddNetwork(t, c, api.NetworkRequest{Name: "acme"})
		n.PublishLayout("app:1", image)
		if _, err := fixture.TryPublish(t, c.In("acme"), "me/payroll:1", image); err != nil {
			t.Fatal(err)
		}
		if _, err := c.In("acme").Block(t.Context(), api.BlockRequest{Target: "me/payroll:1", Reason: "bad"}); err != nil {
			t.Fatal(err)
		}
		wantPulls := func(want int) {
			t.Helper()
			for _, repo := range []string{"me/app", "acme/me/payroll", "later/me/app"} {
				body, status := fixture.Get(t, "http://"+n.Addresses().Registry+"/v2/"+repo+"/manifests/1")
				if status != want || strings.Contains(string(body), "payroll") && !strings.HasPrefix(repo, "acme/") {
					t.Errorf("%s: got %d %s, want %d and no private name", repo, status, body, want)
				}
			}
		}
		fixture.AddNetwork(t, c, api.NetworkRequest{Name: "later"})
		pushLayout(t, n.Addresses().Registry, "later/me/app", "1", image)
		wantPulls(http.StatusForbidden)
		c = clientOf(n.Restart())
		wantPulls(http.StatusForbidden)
		if _, err := c.Unblock(t.Context(), "acme/me/payroll:1"); err != nil {
			t.Fatal(err)
		}
		n.Restart()
		wantPulls(http.StatusOK)
	})
}

// The node's first network is acme, which is private too.
func TestThreatLayerLeaksBetweenPrivateNetworks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := clientOf(newCompany(t).alice)
		fixture.AddNetwork(t, c, api.NetworkRequest{Name: "beta"})
		fixture.AddNetwork(t, c, api.NetworkRequest{Name: "gamma"})
		for from, to := range map[string]string{"acme": "beta", "beta": "gamma", "gamma": "acme"} {
			const tar = "application/vnd.oci.image.layer.v1.tar"
			blobs := []testnet.Blob{{MediaType: tar, Data: []byte("base " + from)}, {MediaType: tar, Data: []byte(from)}}
			base, secret := digest.FromBytes(blobs[0].Data), digest.FromBytes(blobs[1].Data)
			source := "oci:" + testnet.Image{Blobs: blobs}.Lay(t).Dir
			publish := func(network, allowed string) error {
				req := api.PublishRequest{Source: source, As: "me/app:" + from, PrivateLayers: allowed}
				_, err := c.In(network).Publish(t.Context(), req, nil)
				return err
			}
			if err := publish(from, ""); err != nil {
				t.Fatal(err)
			}
			origin := ", is known here only from " + from + " (in " + from + "/me/app:" + from + ")"
			for _, layer := range []digest.Digest{base, secret} {
				fixture.WantRefusal(t, "no override", publish(to, ""), api.ErrFromPrivate, layer.String()+origin)
			}
			fixture.WantRefusal(t, "the base alone", publish(to, base.String()), api.ErrFromPrivate, secret.String())
			fixture.WantRefusal(t, "a digest without digits", publish(to, "sha256:"), api.ErrBadRequest, "12 digits")
			if err := publish(from, ""); err != nil {
				t.Errorf("publishing again in %s: %v", from, err)
			}
			if err := publish(to, base.String()+","+secret.Encoded()[:12]); err != nil {
				t.Errorf("allowing both layers in %s: %v", to, err)
			}
		}
	})
}
