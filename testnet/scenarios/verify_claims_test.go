package scenarios

import (
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An image with a claimed name passes only if it is the owner's release of that name.
func TestVerifyClaimedName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		lay := func(seed uint64) *testnet.Layout { return testnet.Image{Seed: seed, Layers: []int64{100}}.Lay(t) }
		one, two, tool, strangers, unpublished := lay(1), lay(2), lay(3), lay(4), lay(5)
		l.Alice.PublishLayout("app:1", one)
		l.Alice.PublishLayout("app:2", two)
		l.Alice.PublishLayout("tool:1", tool)
		l.Bob.AwaitSearch("other", l.Carol.PublishLayout("other:1", strangers).Digest)
		proof := nameproof.NewImage(fixture.AuthorID(t, l.Alice))
		l.Web.Put("reg.example/v2/", "{}")
		l.Web.Handle("reg.example/v2/alice/dockchain/manifests/author", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", ocispec.MediaTypeImageManifest)
			w.Header().Set("Content-Length", strconv.Itoa(len(proof.Manifest)))
			w.Header().Set("Docker-Content-Digest", proof.Digest().String())
			_, _ = w.Write(proof.Manifest)
		}))
		l.Claim(l.Alice, "reg.example/alice")
		l.Prove(l.Alice, "alice.example")
		if _, err := fixture.APIOf(l.Bob).Trust(t.Context(), api.TrustRequest{Name: "alice.example"}); err != nil {
			t.Fatal(err)
		}
		for i, tt := range []struct {
			name     string
			local    *testnet.Layout
			accepted bool
		}{
			{"app:1", one, true},
			{"app:latest", two, true},
			{"app:1", two, false},
			{"app:1", tool, false},
			{"app:1", strangers, false},
			{"app:1", unpublished, false},
			{"app:3", strangers, false},
			{"unreleased:1", tool, false},
		} {
			for _, prefix := range []string{"reg.example/alice/", l.Bob.Addresses().Registry + "/reg.example/alice/", "alice.example/"} {
				index := image.IndexJSON(tt.local.Root, map[string]string{"io.containerd.image.name": prefix + tt.name})
				if err := os.WriteFile(filepath.Join(tt.local.Dir, ocispec.ImageIndexFile), index, 0o600); err != nil {
					t.Fatal(err)
				}
				for _, quick := range []bool{false, true} {
					v, err := fixture.APIOf(l.Bob).VerifyImage(t.Context(), api.VerifyRequest{Target: "oci:" + tt.local.Dir, Quick: quick}, nil)
					if err != nil || v.Verdict.Accepted != tt.accepted {
						t.Errorf("case %d, %s%s, quick %t: %+v, %v", i, prefix, tt.name, quick, v.Verdict, err)
					}
				}
			}
		}
	})
}
