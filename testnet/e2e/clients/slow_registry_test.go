//go:build e2e

package clients

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A client that names the node gets an image whose layer the registry holds back for 40 seconds.
func TestLateFirstByte(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	o, l := fixture.NewOrigin(t), fixture.UnpackableImage(t)
	o.Push(l, "1")
	layer := o.BlobPath(fixture.LargestBlob(l))
	o.Set(func() {
		o.Intercept = func(_ http.ResponseWriter, r *http.Request) bool {
			return r.URL.Path == layer && !retry.Sleep(r.Context(), 40*time.Second)
		}
	})
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"quay.io": o.Host}
	}).Start().Node(0)
	if out, err := skopeoPulls(t, n.Addresses().Registry+"/quay.io/org/app:1")(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
