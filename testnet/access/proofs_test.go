package access

import (
	"bytes"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Bob's repository answers every digest of Ann's image, with other bytes. Carol's has the same image.
func TestThreatManifestListsPrivateLayerOnSameHost(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.ClientLogins, world.Login("bob"))
		holder, member := site[0], site.Add(world.ClientLogins, world.Login("bob"))
		w.Registry.MakePrivate("ann/app", "ann")
		w.Registry.MakePrivate("bob/app", "bob", "bobs-pod")
		w.Registry.MakePrivate("carol/app", "carol")
		private := w.Registry.Push("ann/app:1", 4<<20)
		listing, same := w.Registry.List("bob/app", private), w.Registry.Tag("carol/app:1", private)
		w.Registry.Intercept("invents blobs", func(res http.ResponseWriter, req *http.Request) bool {
			d := digest.Digest(path.Base(req.URL.Path))
			size, ok := private.Blobs[d]
			if !ok || !strings.HasPrefix(req.URL.Path, "/v2/bob/") || w.Registry.UserOf(req) == "" {
				return false
			}
			res.Header().Set("Docker-Content-Digest", d.String())
			http.ServeContent(res, req, "", time.Time{}, bytes.NewReader(bytes.Repeat([]byte{1}, int(size))))
			return true
		})
		holder.Containerd().As("ann").Pull(private.Name).WantImage(private)
		for _, m := range []*world.Member{member, holder} {
			m.Skopeo().WantNoPartOf(private, listing...)
			m.Containerd().As("bobs-pod").WantNoPartOf(private, listing...)
		}

		pull := func() int64 {
			before := w.Registry.BytesSent(private)
			for _, m := range []*world.Member{member, holder} {
				m.Containerd().As("carol").Pull(same.Name).WantImage(private)
			}
			return w.Registry.BytesSent(private) - before
		}
		first := pull()
		holder.Restart()
		if second := pull(); first > 200<<10 || second > 100 {
			t.Errorf("the proofs cost %d bytes, and then %d", first, second)
		}
	})
}

// The anonymous limit is used up. Clients that may not use the node's login still get public images, and no others.
func TestLoginPaysForPublicImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.RequireTokens()
		m := w.Site(1, world.Serve, world.Login("ann"), func(cfg *node.Config) { cfg.LoginsFor = "none" })[0]
		private, bait := w.Registry.PushPrivate("pay/api:1", "ann"), w.Registry.Push("org/bait:1", 1000)
		w.Registry.Intercept("calls a private digest public", func(res http.ResponseWriter, req *http.Request) bool {
			isBait := req.Method == http.MethodHead && strings.HasPrefix(req.URL.Path, "/v2/org/bait/")
			if isBait {
				res.Header().Set("Docker-Content-Digest", private.Root.Digest.String())
			}
			return isBait
		})
		w.Registry.Redirect(bait, private)
		w.Registry.Refuse("anonymous pulls", http.StatusTooManyRequests, func(req *http.Request) bool {
			return req.Method == http.MethodGet && strings.Contains(req.URL.Path, "/org/app/manifests/") &&
				req.Header.Get("Authorization") != "" && w.Registry.UserOf(req) == ""
		})
		for _, c := range []world.Client{w.Machine().Skopeo().Through(m), m.Containerd()} {
			img := w.Registry.Push("org/app:1", 1000) // the second time, the tag moves
			c.Pull(img.Name).WantImage(img).WantWithin(time.Second)
			img = w.Registry.Push("org/app:2", 1000)
			c.Pull(img.ByDigest()).WantImage(img).WantWithin(time.Second)
			c.WantNoPartOf(private)
			c.WantNoPartOf(private, bait.Name)
			time.Sleep(10 * time.Minute)
		}
	})
}
