package released_test

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
	"github.com/dockchains/dockchain/testnet/released"
)

// A released cache keeps its origins, its pins, what the registry said about its tags, and its partial download.
func TestReleasedCacheInOutage(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{"6e7a6d8", "35ef913", "1d45a4f", "4ea78d7", "15ca45e", "4c9ca68"} {
		t.Run(commit, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) { checkCacheInOutage(t, "testdata/"+commit) })
		})
	}
}

func checkCacheInOutage(t *sim.T, release string) {
	var want expected
	if err := json.Unmarshal(readFile(t, release+"/expected.json"), &want); err != nil {
		t.Fatal(err)
	}
	cache, dir := want.Cache, released.Unpack(t, release)
	w := world.New(t) // after Unpack, so that the node stops before its data goes
	name := func(i cachedImage) string { return cache.Registry + "/" + i.Repo + ":1" }
	load := func(from string, i cachedImage) *world.Image {
		l := &testnet.Layout{Dir: filepath.Join(dir, from), Blobs: map[digest.Digest]int64{}}
		l.Root.Digest = i.Digest
		for _, d := range i.paths() {
			l.Blobs[d] = int64(len(readFile(t, l.Path(d))))
		}
		w.Registry.Tag(i.Repo+":1", w.Load(l))
		return &world.Image{Layout: l, Name: name(i)}
	}
	public, private := load(cache.Home, cache.Public), load(cache.Home, cache.NodeLogin)
	kept := []*world.Image{public, private, load(cache.Home, cache.Pinned), load(cache.Home, cache.Followed)}
	earlier, partial := load(cache.Home, cache.Remembered), load(cache.RegistryFiles, cache.Partial.cachedImage)

	repair := w.Registry.Fail(http.StatusServiceUnavailable)
	n := w.Site(1, world.Serve, func(cfg *node.Config) {
		cfg.Home = filepath.Join(dir, cache.Home)
		cfg.Upstream.Instead = map[string]string{cache.Registry: world.RegistryName}
	})[0]
	for range 2 {
		local, served := n.Skopeo(), w.Machine().Skopeo().Through(n)
		for _, img := range kept {
			local.Pull(img.Name).WantImage(img)
		}
		served.Pull(public.Name).WantImage(public)
		served.WantNoPartOf(private)
		for _, i := range []cachedImage{cache.Remembered, cache.Deleted, cache.Refused} {
			if local.Pull(name(i)).Err == nil {
				t.Errorf("%s is served", name(i))
			}
		}
		local.Pull(earlier.ByDigest()).WantImage(earlier)
		got, err := n.API().Pins(t.Context())
		isPinned := slices.ContainsFunc(got.Pins, func(p api.Pin) bool { return p.Ref == name(cache.Pinned) && p.Whole })
		if err != nil || !isPinned || len(got.Follows) != 1 || got.Follows[0].Name != name(cache.Followed) {
			t.Errorf("the pins are %+v, %v", got, err)
		}
		n.Restart()
	}

	repair()
	n.Skopeo().Pull(partial.Name).WantImage(partial)
	if sent := w.Registry.BytesSent(partial); sent > cache.Partial.Size*3/4 {
		t.Errorf("the registry sent %d of %d bytes, although half of them were saved", sent, cache.Partial.Size)
	}
}
