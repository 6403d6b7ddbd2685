package scenarios

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// getsReason wants a GET and a HEAD of path to be refused with the reason.
func (p proxyOf) getsReason(path, reason string) {
	p.t.Helper()
	p.gets(path, http.StatusForbidden, "DENIED", reason)
	res, err := (&http.Client{Transport: p}).Head("https://" + fixture.GuestHost + path)
	if err != nil {
		p.t.Fatal(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusForbidden || !strings.Contains(res.Status, reason) {
		p.t.Errorf("HEAD %s = %q, want 403 with %q", path, res.Status, reason)
	}
}

// docs/guests.md: a guest who asks for a revoked release gets the reason, unless its repository is hidden.
func TestGuestLearnsOfRevocation(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { forGuests(cfg, "bob/app") })
		nodes.Start().Connect().AwaitPeers(1)
		alice, bob := nodes.Node(0), nodes.Node(1)
		guest, c := proxyOf{t, alice}, fixture.APIOf(alice)
		const reason = "loses data"
		revoke := func(n *testnet.Node, target string) {
			req := api.RevokeRequest{Target: target, Reason: reason + " <script>"}
			if _, err := fixture.APIOf(n).Revoke(t.Context(), req); err != nil {
				t.Fatal(err)
			}
		}

		index, err := random.Index(1000, 1, 2)
		if err == nil {
			err = remote.WriteIndex(fixture.RepoAt(t, alice, "me/app").Repo.Tag("1.0"), index)
		}
		if err != nil {
			t.Fatal(err)
		}
		root, _ := index.Digest()
		platforms, _ := index.IndexManifest()
		if _, err := c.Publish(t.Context(), api.PublishRequest{Source: "blobs:" + root.String(), As: "me/app:1.0"}, nil); err != nil {
			t.Fatal(err)
		}
		revoke(alice, root.String())
		for _, ref := range []string{"1.0", root.String(), platforms.Manifests[1].Digest.String()} {
			guest.getsReason("/v2/app/manifests/"+ref, reason)
		}
		guest.getsReason("/v2/app/tags/list", reason)
		guest.gets("/app", 403, reason+" &lt;script&gt;", "!<script>")
		guest.gets("/v2/app/manifests/2.0", 404)
		guest.gets("/v2/_catalog", 200, "!app")

		// Alice stores none of Bob's images, and shows only his app.
		tool, _ := sized(t, 4750)
		app, _ := sized(t, 4751)
		bob.PublishLayout("tool:1", tool)
		revoke(bob, "me/tool:1")
		bob.PublishLayout("app:1", app)
		bob.PublishLayout("app:2", app)
		revoke(bob, "me/app:1")
		last, _ := sized(t, 4752)
		p := bob.PublishLayout("last:1", last)
		if err := c.SetAlias(t.Context(), api.Alias{Name: "bob", Author: p.Author}); err != nil {
			t.Fatal(err)
		}
		alice.AwaitSearch("last", p.Digest)
		guest.getsReason("/v2/bob/app/manifests/1", reason)
		guest.gets("/v2/bob/app/manifests/"+app.Root.Digest.String(), 404) // it is still valid as app:2
		for _, ref := range []string{"1", tool.Root.Digest.String()} {
			guest.gets("/v2/bob/tool/manifests/"+ref, 404, "no such image", "!"+reason)
		}
	})
}
