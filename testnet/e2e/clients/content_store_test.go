//go:build e2e

package clients

import (
	"os"
	"regexp"
	"testing"
	"testing/fstest"
	"time"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// The node drops a layer that containerd has, and takes it back when containerd's garbage collector discards it.
func TestCtrContent(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	ctr := tool.StartContainerd(t, nil)
	dir := regexp.MustCompile(`/\S+/io.containerd.content.v1.content`).FindString(ctr.Must("plugins", "ls", "-d"))
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Storage.ContainerdContent, cfg.Storage.Settle = dir, 100*time.Millisecond
	}).Start().Node(0)
	o, l, p := fixture.NewOrigin(t), fixture.UnpackableImage(t), fixture.NewPuller(t, n)
	o.Push(l, "1")
	name, layer := o.Host+"/org/app", fixture.LargestBlob(l)
	hosts := fstest.MapFS{o.Host + "/hosts.toml": {
		Data: []byte("server = 'http://" + n.Addresses().Registry + "'\n[host]\n"),
	}}
	hostsDir := t.TempDir()
	if err := os.CopyFS(hostsDir, hosts); err != nil {
		t.Fatal(err)
	}
	ctr.Must("images", "pull", "--hosts-dir", hostsDir, name+":1")
	o.GoOffline()
	testnet.Await(t, "the dropped layer", func() bool { return !p.Has(layer) })
	p.WantAllBlobs(name, l)

	// With discard_unpacked_layers, the manifest lacks this label, and the end of the lease starts a collection.
	ctr.Must("content", "label", l.Root.Digest.String(), "containerd.io/gc.ref.content.l.0=")
	ctr.Must("leases", "create", "--id", "pull")
	ctr.Must("leases", "delete", "--sync", "pull")
	testnet.Await(t, "the node's copy", func() bool { return p.Has(layer) })
	p.WantAllBlobs(name, l)
}
