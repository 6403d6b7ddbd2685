//go:build e2e

package clients

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// Another node lists an author's images as soon as they are released, and reports missing ones as not found.
func TestListsOfAuthors(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	skopeo := tool.New(t, "skopeo", "--insecure-policy")
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	author, other := net.Node(0), net.Node(1)
	img := testnet.Image{Seed: 1900, Layers: []int64{1000}}
	name := author.Publish("app:1", img).Author + "/app"
	repo := "docker://" + fixture.Localhost(t, other.Addresses().Registry) + "/" + name
	skopeo.Must("inspect", "--tls-verify=false", repo+":1") // which lists the tags too

	for _, tag := range []string{"2", "3"} {
		if _, err := other.TryFetch(name+":"+tag, ""); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("%s before its release: %v, want ErrNotFound", tag, err)
		}
		author.Publish("app:"+tag, img)
		skopeo.Must("inspect", "--raw", "--tls-verify=false", repo+":"+tag)
	}
	out := strings.Fields(skopeo.Must("list-tags", "--tls-verify=false", repo))
	if i := slices.Index(out, `"Tags":`); i < 0 || strings.Join(out[i+1:], "") != `["1","2","3"]}` {
		t.Errorf("listed: %s", out)
	}
	if out, err := skopeo.Try("list-tags", "--tls-verify=false", repo+"-typo"); err == nil {
		t.Errorf("a repository that its author does not have is listed: %s", out)
	}
}
