package scenarios

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Seven indexes each list the next one 30 times. No command follows every path, and an eighth index is refused.
func TestNestedIndexes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), testnet.New(t, 1).Start().Node(0)
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		push := func(method, path string, b []byte, status int) {
			t.Helper()
			url := "http://" + n.Addresses().Registry + "/v2/team/nested/" + path
			req, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(b))
			must(req, err)
			res, err := http.DefaultClient.Do(req)
			must(res, err)
			if res.Body.Close(); res.StatusCode != status {
				t.Fatalf("%s %s: %s, want %d", method, path, res.Status, status)
			}
		}
		name, l := o.Host+"/org/app", small(1, 100).Lay(t)
		o.Push(l, "1")
		chain, docs := []ocispec.Descriptor{l.Root}, [][]byte{o.Read(l, l.Root.Digest)} // tag N has N levels
		for range image.MaxDepth {
			index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: slices.Repeat(chain[:1], 30)}
			index.SchemaVersion = 2
			b, err := json.Marshal(index)
			must(b, err)
			d := ocispec.Descriptor{MediaType: index.MediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
			chain, docs = slices.Insert(chain, 0, d), append(docs, b)
			o.Send(http.MethodPut, fmt.Sprint("/v2/org/app/manifests/", len(chain)), d.MediaType, b)
		}
		pull := func() {
			fixture.WantRegistryResponse(t, n, name+"/manifests/8", http.StatusOK)
			for _, d := range chain[1:] {
				fixture.WantRegistryResponse(t, n, name+"/manifests/"+d.Digest.String(), http.StatusOK)
			}
			fixture.NewPuller(t, n).WantAllBlobs(name, l)
			fixture.WantRegistryResponse(t, n, name+"/manifests/9", http.StatusRequestEntityTooLarge, "deeper than 8")
		}
		pull()
		for d := range l.Blobs {
			push(http.MethodPost, "blobs/uploads/?digest="+d.String(), o.Read(l, d), http.StatusCreated)
		}
		for _, b := range docs[:image.MaxDepth] {
			push(http.MethodPut, "manifests/8", b, http.StatusCreated)
		}
		push(http.MethodPut, "manifests/9", docs[image.MaxDepth], http.StatusRequestEntityTooLarge)
		push(http.MethodHead, "manifests/8", nil, http.StatusOK)

		n.Restart()
		pull()
		ctx, x, client := t.Context(), n.Primary(), fixture.APIOf(n)
		must(x.Actions.Images.Pin(ctx, api.PinRequest{Target: name + ":8"}, nil))
		must(x.Pinner.Pins(ctx))
		must(client.Images(ctx, api.ImagesRequest{}))
		fixture.Collect(t, n, 0)
		pull()
		must(nil, x.Pinner.Unpin(ctx, name+":8"))
		must(client.Remove(ctx, api.RemoveRequest{Image: name + ":8", Yes: true}))
		pull()
		block(t, n, name+"@"+chain[1].Digest.String(), "image")
		fixture.WantRegistryResponse(t, n, name+"/manifests/1", http.StatusForbidden)
	})
}
