package released_test

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
	"github.com/dockchains/dockchain/testnet/released"
)

// 76728a5 could mark private blobs as public. So other machines get its blobs only once the registry has shown them.
func TestReleasedPublicMarks(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const release = "testdata/76728a5"
		var want expected
		if err := json.Unmarshal(readFile(t, release+"/expected.json"), &want); err != nil {
			t.Fatal(err)
		}
		cache := want.Cache
		home := filepath.Join(released.Unpack(t, release), cache.Home)
		w := world.New(t) // after Unpack, so that the nodes stop before their data goes
		load := func(i cachedImage) *world.Image {
			l := &testnet.Layout{Dir: home, Blobs: map[digest.Digest]int64{}}
			l.Root.Digest = i.Digest
			for _, d := range i.paths() {
				l.Blobs[d] = int64(len(readFile(t, l.Path(d))))
			}
			w.Registry.Tag(i.Repo+":1", w.Load(l))
			return &world.Image{Layout: l, Name: cache.Registry + "/" + i.Repo + ":1"}
		}
		public, marked := load(cache.Public), load(cache.Pinned)
		nodeLogin, clientLogin := load(cache.NodeLogin), load(cache.ClientLogin)
		w.Registry.MakePrivate(cache.Pinned.Repo, cache.NodeLogin.User) // so its mark is false
		w.Registry.MakePrivate(cache.NodeLogin.Repo, cache.NodeLogin.User)
		w.Registry.MakePrivate(cache.ClientLogin.Repo, cache.ClientLogin.User)
		instead := func(cfg *node.Config) {
			cfg.Upstream.Instead = map[string]string{cache.Registry: world.RegistryName}
		}

		repair := w.Registry.Fail(http.StatusServiceUnavailable)
		site := w.Site(1, instead, world.Serve, world.Login(cache.NodeLogin.User), func(cfg *node.Config) {
			cfg.Home = home
		})
		local, served := site[0].Skopeo(), w.Machine().Skopeo().Through(site[0])
		others := []world.Client{served, site.Add(instead, world.NoSecret).Skopeo(), site.Add(instead).Skopeo()}
		check := func() {
			for _, img := range []*world.Image{public, marked, nodeLogin} {
				local.Pull(img.Name).WantImage(img)
			}
			local.WantNoPartOf(clientLogin)
			for _, c := range others {
				for _, img := range []*world.Image{marked, nodeLogin, clientLogin} {
					c.WantNoPartOf(img)
				}
			}
		}
		check()
		for _, c := range others {
			c.WantNoPartOf(public)
		}

		repair()
		time.Sleep(time.Minute) // the nodes forget the failures
		served.Pull(public.Name).WantImage(public)
		check()

		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Restart()
		site.AwaitMembers()
		for _, c := range others {
			c.Pull(public.ByDigest()).WantImage(public)
		}
		check()
	})
}
