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

// neighbourhood is two nodes, and a registry that they know by a name of its own.
func neighbourhood(t *testing.T) (nodes *testnet.Net, o *fixture.Origin) {
	t.Helper()
	o = fixture.NewOrigin(t)
	return testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"registry.example": o.Host}
	}).Start().Connect().AwaitPeers(1), o
}

// While the registry is down, Docker pulls and runs an image that a LAN peer has.
func TestDockerPullsFromNeighbour(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	nodes, o := neighbourhood(t)
	repo := "org/" + fixture.Unique()
	there := o.Host + "/" + repo + ":1"
	word := importImage(t, docker, 3<<20, there)
	docker.Must("push", there)
	pinned := "@" + digestAt(t, o.Host, repo, "1")
	docker.Must("rmi", there)
	for i := range 2 {
		name := fixture.Localhost(t, nodes.Node(i).Addresses().Registry) + "/registry.example/" + repo + pinned
		docker.Must("pull", name)
		if out := docker.Must("run", "--rm", "--network", "none", name); strings.TrimSpace(out) != word {
			t.Errorf("%s says %q, want %q", name, out, word)
		}
		docker.Must("rmi", name)
		o.Server.Close()
	}
}

// While the registry is down, containerd pulls an image that a LAN peer has.
func TestCtrPullsFromNeighbour(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	ctr := tool.StartContainerd(t, nil)
	nodes, o := neighbourhood(t)
	// containerd asks for no layer that it has from another test.
	l := testnet.Image{Blobs: []testnet.Blob{fixture.TarOfFiles(t, 1, func(int) (string, []byte) { return fixture.Unique(), make([]byte, 300_000) })}}.Lay(t)
	o.Push(l, "1")
	for i := range 2 {
		name := fixture.Localhost(t, nodes.Node(i).Addresses().Registry) + "/registry.example/org/app@" + l.Root.Digest.String()
		ctr.Must("images", "pull", "--plain-http", name)
		ctr.Must("images", "rm", "--sync", name)
		o.Server.Close()
	}
}
