//go:build e2e

package clients

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// Running a shared image counts towards the standing of its upstream repository, but not of a look-alike repository
// with the same content.
func TestSharedRanHere(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	o := fixture.NewOrigin(t)
	n := fixture.DistantNodes(t, 1, func(cfg *node.Config) { cfg.WatchDocker = true }).Node(0)
	name, lookalike := o.Host+"/org/app:1.0", o.Host+"/0rg/app:1.0"
	importImage(t, docker, 1000, name)
	for _, as := range []string{name, lookalike} {
		docker.Must("tag", name, as)
		docker.Must("push", as)
		fixture.Share(t, n, api.ShareRequest{Name: as})
	}
	loaded := o.Host + "/org/loaded:1.0"
	importImage(t, docker, 2000, loaded)
	docker.Must("push", loaded)
	fixture.Share(t, n, api.ShareRequest{Name: loaded})
	docker.Must("rmi", "-f", name, lookalike, loaded)
	docker.Must("pull", name)
	if _, err := n.Primary().Fetch(t.Context(), api.FetchRequest{Target: loaded, Load: true}, nil); err != nil {
		t.Fatal(err)
	}
	for _, as := range []string{name, loaded} {
		runToEnd(t, docker, as)
		testnet.Await(t, "the journal to have "+as, func() bool {
			top, err := fixture.APIOf(n).Top(t.Context(), api.TopRequest{Image: as})
			return err == nil && len(top.Images) == 1 && top.Images[0].Clean == 1
		})
	}
	n.Restart()
	for _, as := range []string{name, loaded} {
		testnet.Await(t, "the standing of "+as+" to rest on that", func() bool {
			s := fixture.Standing(t, n, as)
			return s != nil && s.People == 1 && s.Said[0].Who == "me"
		})
	}
	if s := fixture.Standing(t, n, lookalike); s != nil {
		t.Errorf("the lookalike stands %s", s)
	}
}
