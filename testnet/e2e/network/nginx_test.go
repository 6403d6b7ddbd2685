//go:build e2e

package network

import (
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/nginx"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// nginx downloads a whole layer for each range that it lacks. The node may try ranges on the first layer only.
func TestPullThroughNginx(t *testing.T) {
	t.Parallel()
	const layerSize, originRate = 48 << 20, 8 << 20
	o := fixture.NewOrigin(t)
	o.Throttle(originRate)
	free := sim.Listen(t) // nginx cannot report a port that it chose
	address := free.Addr().String()
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	nginx.Start(t, address, o.Server.URL)
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"registry.example.com": "http://" + address}
	}).Start().Node(0)

	for i, step := range []struct {
		tag       string
		maxCopies int
	}{{"first", 3}, {"later", 1}} {
		l := testnet.Image{Seed: uint64(1 + i), Layers: []int64{layerSize}}.Lay(t)
		o.Push(l, step.tag)
		layer, repo := fixture.LargestBlob(l), "http://"+n.Addresses().Registry+"/v2/registry.example.com/org/app"
		fixture.MustRequest(t, http.MethodGet, repo+"/manifests/"+step.tag, "", nil)
		got := fixture.MustRequest(t, http.MethodGet, repo+"/blobs/"+layer.String(), "", nil)
		if layer.Algorithm().FromBytes(got) != layer {
			t.Errorf("the %s layer has wrong bytes", step.tag)
		}
		if copies := o.Count(http.MethodGet, o.BlobPath(layer)); copies < 1 || copies > step.maxCopies {
			t.Errorf("nginx downloaded the %s layer %d times, want 1 to %d", step.tag, copies, step.maxCopies)
		}
	}
}
