//go:build e2e

package clients

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// One of six nodes shares an image. After its registry is gone, Docker pulls it by tag through a second node and runs
// it, and a third node fetches it.
func TestDockerPullsShared(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	o := fixture.NewOrigin(t)
	net := fixture.DistantNodes(t, 6, func(cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"registry.example": o.Host}
		fixture.TrustPeopleOffline(cfg)
	})
	first, last, other := net.Node(0), net.Node(5), net.Node(4)
	repo := "org/" + fixture.Unique()
	there := o.Host + "/" + repo + ":1"
	word := importImage(t, docker, 3<<20, there)
	docker.Must("push", there)
	docker.Must("rmi", there)
	got := fixture.Share(t, first, api.ShareRequest{Name: "registry.example/" + repo + ":1"})
	o.Server.Close()
	for _, n := range net.Nodes()[1:] {
		fixture.AwaitLogApplied(t, n, first)
	}
	fixture.TrustAuthor(t, last, first, "alice")
	name := fixture.Localhost(t, last.Addresses().Registry) + "/registry.example/" + repo + ":1"
	docker.Must("pull", name)
	if out := docker.Must("run", "--rm", "--network", "none", name); strings.TrimSpace(out) != word {
		t.Errorf("%s says %q, want %q", name, out, word)
	}
	if by := other.Fetch(got.Magnet); by.Digest != got.Digest || by.Ref != got.Name {
		t.Errorf("fetched %+v, want %+v", by, got)
	}
}
