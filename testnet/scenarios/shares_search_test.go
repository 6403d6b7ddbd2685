package scenarios

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A shared image is one search result, based on the authors that the user trusts. Conflicting shares by others are
// listed with it.
func TestSharedImageIsFound(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		good, bad := testnet.Image{Seed: 901, Layers: []int64{5000}}.Lay(t), testnet.Image{Seed: 902, Layers: []int64{5000}}.Lay(t)
		net := fixture.DistantNodes(t, 3)
		alice, mallory, reader := net.Node(0), net.Node(1), net.Node(2)
		name := o.Host + "/org/app:1.0"
		o.Push(good, "1.0")
		fixture.Share(t, alice, api.ShareRequest{Name: name})
		o.Push(bad, "1.0")
		fixture.Share(t, mallory, api.ShareRequest{Name: name})
		fixture.AwaitLogApplied(t, reader, alice)
		fixture.AwaitLogApplied(t, reader, mallory)
		sees := func(disputed bool, first string) {
			t.Helper()
			testnet.Await(t, "the reader to find it", func() bool { f := reader.Search("app"); return len(f) == 1 && f[0].Shared.People == 2 })
			f := reader.Search("app")[0]
			if f.Ref != name || f.Author != "" || f.Shared.Disputed != disputed || len(f.Shared.Digests) != 2 || first != "" && f.Digest != first || f.Digest != f.Shared.Digests[0].Digest || f.Magnet != f.Shared.Digests[0].Magnet {
				t.Errorf("found %+v, %+v", f, f.Shared)
			}
		}
		sees(true, "")
		fixture.SetAlias(t, reader, alice, "alice")
		sees(false, good.Root.Digest.String())
		shown, err := reader.Primary().Actions.Images.Show(t.Context(), name)
		if err != nil || cmp.Diff([]string{"alice"}, shown.Shared.Trusted) != "" || cmp.Diff([]string{"alice"}, shown.Shared.Digests[0].Trusted) != "" || shown.Shared.Digests[1].Digest != bad.Root.Digest.String() {
			t.Errorf("shown %+v, %+v, %v", shown, shown.Shared, err)
		}
		if got := reader.Fetch(shown.Magnet); got.Digest != good.Root.Digest.String() {
			t.Errorf("fetched %+v", got)
		}
		if _, err := reader.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: name}, nil); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("sharing is taken for signing: %v", err)
		}
	})
}
