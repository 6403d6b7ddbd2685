//go:build e2e

package clients

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// containerd does not request platform manifests that it has. The node still serves their layers.
func TestKnownManifest(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	origin, layout := fixture.NewOrigin(t), fixture.MultiPlatformImage(1).Lay(t)
	origin.PushAll(layout, "1")
	_, layer := fixture.PlatformDigests(t, layout, "riscv64")
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"example.com": origin.Host}
	}).Start().Node(0)
	ctr := tool.StartContainerd(t, nil)
	fetch := func(from string) {
		ctr.Must("content", "fetch", "--plain-http", "--platform", "linux/riscv64", from+"/org/app:1")
	}

	fetch(origin.Host)
	ctr.Must("content", "rm", layer.String())
	// Only garbage collection removes the file, and deleting a lease waits for one.
	ctr.Must("leases", "create", "--id", "gc")
	ctr.Must("leases", "rm", "--sync", "gc")
	fetch(n.Addresses().Registry + "/example.com")
	testnet.Await(t, "the node to cache the layer", func() bool { return fixture.NewPuller(t, n).Has(layer) })
}
