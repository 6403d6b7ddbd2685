package released_test

import (
	"errors"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
	"github.com/dockchains/dockchain/testnet/released"
)

// expectedKeeper describes a keeper that follows one author, whom it calls alice. Its images are named REPO:TAG.
type expectedKeeper struct {
	Author string
	Keeper string // its address and peer ID, as in the key for CI
	Follow string // the pattern of its rule
	Keep   int    // the limit of its rule

	Kept    map[string]digest.Digest
	Revoked string
	Readme  struct{ Of, Has string }
}

// A keeper's data opens, its rule still applies, and its author's key for CI still publishes.
func TestReleasedKeeper(t *testing.T) {
	dayAfterData := time.Date(2027, time.January, 11, 12, 0, 0, 0, time.UTC) // jobs refuse entries from the future
	for _, commit := range []string{"35ef913", "1d45a4f", "4ea78d7", "15ca45e", "4c9ca68"} {
		t.Run(commit, func(t *testing.T) {
			sim.RunAt(t, dayAfterData, func(t *sim.T) { checkReleasedKeeper(t, "testdata/"+commit+"/keeper") })
		})
	}
}

func checkReleasedKeeper(t *sim.T, release string) {
	want := readExpected[expectedKeeper](t, release)
	dir := released.Unpack(t, release)
	home := filepath.Join(dir, "keeper")
	forgetPorts(t, home)
	backdate(t, home)
	w := world.New(t) // after Unpack, so that the nodes stop before their data goes
	loadBlobs(t, w, home)
	address, id, _ := strings.Cut(want.Keeper, "/p2p/")
	keeper := w.Site(1, world.NoSecret, func(cfg *node.Config) {
		cfg.Home, cfg.Peer = home, []string{address}
	})[0]
	if got := keeper.Node.Primary().Host.ID().String(); got != id {
		t.Fatalf("the keeper's peer ID is %s, want %s", got, id)
	}
	checkKeeper(t, keeper, want)

	for _, name := range []string{"app:4", "new:1"} {
		job := startJobBeside(w, keeper, string(readFile(t, filepath.Join(dir, "ci.key"))))
		img := w.Registry.Push("org/"+name, 5000)
		if err := job.StartPublish(name, img).Wait().Err; err != nil {
			t.Fatalf("publishing %s: %v", name, err)
		}
		job.Stop()
		want.Kept[name] = img.Root.Digest
	}
	delete(want.Kept, "app:2") // app:4 displaces it
	checkKeeper(t, keeper, want)
	keeper.Restart()
	checkKeeper(t, keeper, want)
}

// backdate sets the times of all files below dir to a virtual day ago, so that gc does not depend on the real date.
func backdate(t *sim.T, dir string) {
	t.Helper()
	if err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chtimes(path, time.Time{}, time.Now().Add(-24*time.Hour)))
	}); err != nil {
		t.Fatal(err)
	}
}

// loadBlobs gives the world all blobs of a data directory, so that its clients can compare what they pull.
func loadBlobs(t *sim.T, w *world.World, home string) {
	t.Helper()
	files, err := os.ReadDir(filepath.Join(home, "blobs", "sha256"))
	if err != nil {
		t.Fatal(err)
	}
	l := &testnet.Layout{Dir: home, Blobs: map[digest.Digest]int64{}}
	for _, f := range files {
		d := digest.NewDigestFromEncoded(digest.SHA256, f.Name())
		l.Blobs[d] = int64(len(readFile(t, l.Path(d))))
	}
	w.Load(l)
}

// startJobBeside starts a job on the keeper's simulated machine, because the key names a loopback address.
func startJobBeside(w *world.World, keeper *world.Member, key string) *world.Member {
	return w.Site(1, world.NoSecret, func(cfg *node.Config) {
		cfg.CIKey, cfg.Bootstrap, cfg.Sockets = key, nil, keeper.Config.Sockets
		cfg.Registry, cfg.BitTorrent, cfg.Peer = "127.0.0.1:0", "127.0.0.1:0", []string{"/ip4/127.0.0.1/tcp/0"}
	})[0]
}

// checkKeeper checks the keeper's rule, and what it serves after gc has evicted all that it may.
func checkKeeper(t *sim.T, keeper *world.Member, want expectedKeeper) {
	t.Helper()
	c := keeper.API()
	awaitRule(t, c, want)
	grace, size := time.Duration(0), int64(1000)
	if _, err := c.Collect(t.Context(), api.CollectRequest{Grace: &grace, To: &size}, nil); err != nil {
		t.Fatal(err)
	}
	for name, d := range want.Kept {
		if p := keeper.Skopeo().Pull("alice/" + name); p.Err != nil || p.Digest != d {
			t.Errorf("pulling %s: %s, %v, want %s", name, p.Digest, p.Err, d)
		}
	}
	keeper.Skopeo().Pull("alice/" + want.Revoked).WantStatus(http.StatusForbidden)
	r, err := c.Readme(t.Context(), "alice/"+want.Readme.Of)
	if err != nil || r.Author != want.Author || !strings.Contains(r.Text, want.Readme.Has) {
		t.Errorf("the README of %s is %+v, %v, want %q", want.Readme.Of, r, err, want.Readme.Has)
	}
}

// awaitRule waits until the keeper's rule pins the expected images, and no others.
func awaitRule(t *sim.T, c *api.Client, want expectedKeeper) {
	t.Helper()
	names := slices.Sorted(maps.Keys(want.Kept))
	testnet.Await(t, "the rule to keep exactly "+strings.Join(names, ", "), func() bool {
		pins, err := c.Pins(t.Context())
		if err != nil || len(pins.Follows) != 1 || pins.Follows[0].Name != want.Follow || pins.Follows[0].Keep != want.Keep {
			t.Fatalf("the rules are %+v, %v, want %s with a limit of %d", pins.Follows, err, want.Follow, want.Keep)
		}
		stored, err := c.Images(t.Context(), api.ImagesRequest{})
		if err != nil {
			t.Fatal(err)
		}
		var pinned []string
		for _, i := range stored.Images {
			if i.Kind == "pinned" {
				pinned = append(pinned, strings.TrimPrefix(i.Ref, "alice/"))
			}
		}
		slices.Sort(pinned)
		return pins.Follows[0].Images == len(names) && slices.Equal(pinned, names)
	})
}
