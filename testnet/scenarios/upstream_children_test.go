package scenarios

import (
	"encoding/json"
	"net/http"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A client that already has an index's manifests requests only the index and the blobs.
func TestBlobsOfSkippedManifests(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), testnet.New(t, 1).Start().Node(0)
		name := o.Host + "/org/app"
		push := func(image testnet.Image, tag string) (l *testnet.Layout, index ocispec.Index, configs []string) {
			image.Layers, image.Platforms = []int64{1000}, []string{"linux/amd64", "linux/arm64", "linux/s390x"}
			l = image.Lay(t)
			o.PushAll(l, tag)
			if err := json.Unmarshal(o.Read(l, l.Root.Digest), &index); err != nil {
				t.Fatal(err)
			}
			for _, child := range index.Manifests {
				var m ocispec.Manifest
				if err := json.Unmarshal(o.Read(l, child.Digest), &m); err != nil {
					t.Fatal(err)
				}
				configs = append(configs, name+"/blobs/"+m.Config.Digest.String())
			}
			return l, index, configs
		}
		signed, index, configs := push(testnet.Image{Seed: 1}, "signed")
		_, _, unsigned := push(testnet.Image{Seed: 2}, "unsigned")
		_, err := n.Primary().Actions.People.Trust(t.Context(), api.TrustRequest{Name: "bob", Keys: []string{o.Sign(signed)}})
		if err == nil {
			_, err = n.Primary().Approver.Require(t.Context(), api.TrustRule{Images: "*", Signatures: 1})
		}
		if err != nil {
			t.Fatal(err)
		}
		block(t, n, name+"@"+index.Manifests[1].Digest.String(), "image")
		res, err := http.Head("http://" + n.Addresses().Registry + "/v2/" + name + "/manifests/signed")
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()

		fixture.WantRegistryResponse(t, n, configs[2], http.StatusOK)
		if got := fixture.NewPuller(t, n).Record(name + ":signed"); got.Digest != signed.Root.Digest.String() {
			t.Errorf("the pull is listed as %+v", got)
		}
		n.Restart() // the first manifest is now stored, though no client has pulled it
		fixture.WantRegistryResponse(t, n, configs[0], http.StatusOK)
		fixture.WantRegistryResponse(t, n, configs[1], http.StatusForbidden)
		fixture.WantRegistryResponse(t, n, name+"/manifests/unsigned", http.StatusForbidden)
		fixture.WantRegistryResponse(t, n, unsigned[0], http.StatusForbidden)
	})
}
