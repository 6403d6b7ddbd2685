package released_test

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/testnet/released"
)

// A patch that a release has stored is still offered, and restores its layer byte for byte. Peers of that release send
// the same bytes.
func TestReleasedPatch(t *testing.T) {
	t.Parallel()
	const release = "testdata/4c9ca68/patch"
	pair := readExpected[patchcache.Pair](t, release)
	home := filepath.Join(released.Unpack(t, release), "a")
	store, err := blobs.Open(home)
	if err != nil {
		t.Fatal(err)
	}
	cache := patchcache.New(filepath.Join(home, "chunks", "patches"), store)
	step, ok := cache.Step(pair)
	if !ok {
		t.Fatalf("the cache has no patch for %+v", pair)
	}
	saved, err := cache.Open(pair, step.Hash)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()

	base := patchcache.NewRestorer(cache, store, patchcache.NewScheduler()).Prepare(pair.Base)
	defer base.Close()
	restored := filepath.Join(t.TempDir(), "layer")
	if err := base.Restore(t.Context(), step, saved, restored, time.Hour); err != nil {
		t.Fatalf("restoring %s: %v", pair.Target, err)
	}
	want := readFile(t, filepath.Join(home, "blobs", "sha256", pair.Target.Encoded()))
	if got := readFile(t, restored); !bytes.Equal(got, want) {
		t.Errorf("the %d restored bytes differ from the %d of the layer", len(got), len(want))
	}
}
