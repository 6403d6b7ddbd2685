package main_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// neighbourhood is two nodes, and a registry that they know by a name of its own.
func neighbourhood(t *testing.T) (nodes *testnet.Net, o *origin) {
	t.Helper()
	o = newOrigin(t)
	return testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"registry.example": o.host}
	}).Start().Connect().AwaitPeers(1), o
}

// TestDockerPullsFromNeighbour: the Docker Engine gets what a neighbour has while the registry
// is away, and runs it.
func TestDockerPullsFromNeighbour(t *testing.T) {
	t.Parallel()
	docker := newDocker(t)
	nodes, o := neighbourhood(t)
	repo := "org/" + unique()
	there := o.host + "/" + repo + ":1"
	word := importImage(t, docker, 3<<20, there)
	docker.must("push", there)
	pinned := "@" + digestAt(t, o.host, repo, "1")
	docker.must("rmi", there)
	for i := range 2 {
		name := local(t, nodes.Node(i).Addresses().Registry) + "/registry.example/" + repo + pinned
		t.Cleanup(func() { _ = exec.Command("docker", "rmi", "-f", name).Run() })
		docker.must("pull", name)
		if out := docker.must("run", "--rm", "--network", "none", name); strings.TrimSpace(out) != word {
			t.Errorf("%s says %q, want %q", name, out, word)
		}
		docker.must("rmi", name)
		o.srv.Close()
	}
}

// TestCtrPullsFromNeighbour: containerd does, too.
func TestCtrPullsFromNeighbour(t *testing.T) {
	t.Parallel()
	ctr := newCtr(t)
	nodes, o := neighbourhood(t)
	// containerd asks for no layer that it has from another test.
	l := testnet.Image{Blobs: []testnet.Blob{tarOfFiles(t, 1, func(int) (string, []byte) { return unique(), make([]byte, 300_000) })}}.Lay(t)
	o.push(l, "1")
	for i := range 2 {
		name := local(t, nodes.Node(i).Addresses().Registry) + "/registry.example/org/app@" + l.Root.Digest.String()
		ctr.must("images", "pull", "--plain-http", "--snapshotter", "native", name)
		ctr.must("images", "rm", "--sync", name)
		o.srv.Close()
	}
}
