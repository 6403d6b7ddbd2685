package scenarios

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// The web seed serves neither unpublished nor revoked images, nor any file outside the image.
func TestWebSeedServesOnlyPublishedImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		base := "http://" + n.Addresses().API + "/webseed/"
		l := testnet.Image{Seed: 78, Layers: []int64{100_000}}.Lay(t)
		pub := n.PublishLayout("app:1", l)
		other := n.Publish("other:1", testnet.Image{Seed: 79, Layers: []int64{100_000}})
		name := strings.Replace(l.Root.Digest.String(), ":", "-", 1)
		root := "/blobs/sha256/" + l.Root.Digest.Encoded()
		for path, want := range map[string]int{
			name + "/oci-layout": 200, name + "/index.json": 200, name + root: 200, name + ".torrent": 200,
			name + "/blobs/sha256/" + strings.TrimPrefix(other.Digest, "sha256:"): 404,
			strings.Replace(other.Digest, ":", "-", 1) + root:                     404, "sha256-" + strings.Repeat("a", 64) + "/oci-layout": 404, "x/oci-layout": 404,
		} {
			if _, got := fixture.Get(t, base+path); got != want {
				t.Errorf("%s: %d, want %d", path, got, want)
			}
		}
		if _, err := n.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: pub.Digest, Reason: "rain"}); err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{name + "/oci-layout", name + root, name + ".torrent"} {
			testnet.Await(t, path+" not to be given", func() bool { _, got := fixture.Get(t, base+path); return got == http.StatusNotFound })
		}
		if _, got := fixture.Get(t, base+strings.Replace(other.Digest, ":", "-", 1)+"/oci-layout"); got != http.StatusOK {
			t.Errorf("another image is not given: %d", got)
		}
	})
}
