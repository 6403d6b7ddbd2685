//go:build e2e

package clients

import (
	"strings"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// Docker pulls by a domain that the node has not verified yet. An existing trust rule for that domain applies.
func TestDockerPullsByDomain(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	l := fixture.NewClaimLab(t)
	l.NoBackgroundChecks.Store(true)
	l.Bob.Restart().Connect(l.Alice)
	repo := "alice.example/" + fixture.Unique()
	pub := l.Alice.Publish(strings.TrimPrefix(repo, "alice.example/")+":1", testnet.Image{Blobs: []testnet.Blob{{MediaType: "application/vnd.oci.image.layer.v1.tar", Data: fixture.TarLayer(t, 4502, "")}}})
	l.WantOutput("trust add carol " + fixture.AuthorID(t, l.Carol))
	l.WantOutput("trust require 1 alice.example/*", "alice.example/*")
	l.Prove(l.Alice, "alice.example")
	name := fixture.Localhost(t, l.Bob.Addresses().Registry) + "/" + repo + ":1"
	if out, err := docker.Try("pull", name); err == nil || !strings.Contains(out, "carol") {
		t.Fatalf("docker pull: %v\n%s", err, out)
	}
	l.WantOutput("trust add alice.example", pub.Author)
	fixture.WantWords(t, "docker pull", docker.Must("pull", name), pub.Digest)
	if out := l.WantOutput("status"); strings.Contains(out, "has not answered") {
		t.Errorf("status says\n%s", out)
	}
}
