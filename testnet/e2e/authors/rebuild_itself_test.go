//go:build e2e

package authors

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Docker's copy of a release does not count as a rebuild, even under a new tag.
func TestDockersCopyIsNoRebuild(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	sandbox.StartDocker(t)
	nodes := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	alice, bob := userOf(t, nodes.Node(0)), userOf(t, nodes.Node(1))
	bob.types("dockchain alias add alice "+alice.id(), 0)
	for name, get := range map[string]string{
		"loaded": "dockchain fetch --load ",
		"pulled": "docker pull " + bob.Addresses().Registry + "/",
	} {
		p := alice.PublishLayout(name+":1", builtAt(t, 1, testnet.Image{}, "app="+name))
		bob.AwaitSearch(name, p.Digest)
		image := "alice/" + name + ":1"
		bob.types(get+image, 0)
		bob.types("docker tag $(docker images --format '{{.Repository}}:{{.Tag}}' | grep "+name+") mine:1", 0)
		bob.types("dockchain endorse "+image+" --rebuilt docker-daemon:mine:1", 2, "is the image itself")
		bob.types("dockchain endorse "+image+" --rebuilt mine:1", 2, "is the image itself")
	}
}
