//go:build e2e

package clients

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A Docker Engine with the node in its registry-mirrors pulls docker.io images through it, and each blob is downloaded
// upstream once.
func TestDockerMirror(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	hub, first := fixture.NewOrigin(t), tool.Docker(t)
	pushed := hub.Host + "/library/hello:1"
	importImage(t, first, 1<<20, pushed)
	first.Must("push", pushed)
	hub.Set(func() { clear(hub.Counts) })
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Mirror = "127.0.0.1:0"
		cfg.Upstream.Instead = map[string]string{"docker.io": hub.Host}
	}).Start().Node(0)
	docker := tool.StartEngine(t, nil, "none", `{"registry-mirrors":["http://`+n.Addresses().Mirror+`"]}`)
	if out := docker.Must("pull", "hello:1"); !strings.Contains(out, "docker.io/library/hello:1") {
		t.Errorf("docker says %s", out)
	}
	read := 0
	hub.Set(func() {
		for path, times := range hub.Counts {
			if strings.HasPrefix(path, "GET /v2/library/hello/blobs/") {
				read++
				if times != 1 {
					t.Errorf("%s, %d times", path, times)
				}
			}
		}
	})
	if read != 2 {
		t.Errorf("%d blobs were read at the hub, want a config and a layer", read)
	}
}
