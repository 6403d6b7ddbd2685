package scenarios

import (
	"encoding/json"
	"net/http"
	"runtime"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A shared image may have several names, on its own and in an index. Each link or name resolves to the right one.
func TestShareNames(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 381, Layers: []int64{2 << 20}, Platforms: []string{"linux/amd64"}}.Lay(t)
		o.PushAll(l, "1.0")
		o.Push(l, "latest")
		var index ocispec.Index
		if err := json.Unmarshal(o.Read(l, l.Root.Digest), &index); err != nil {
			t.Fatal(err)
		}
		alone := index.Manifests[0]
		o.Send(http.MethodPut, "/v2/org/app/manifests/alone", alone.MediaType, o.Read(l, alone.Digest))
		net := fixture.DistantNodes(t, 3)
		a, b, name := net.Node(0), net.Node(1), o.Host+"/org/app:"
		links := map[string]string{}
		for _, tag := range []string{"1.0", "latest", "alone"} {
			links[tag] = fixture.Share(t, a, api.ShareRequest{Name: name + tag, Platform: "linux/amd64"}).Magnet
		}
		fixture.AwaitLogApplied(t, b, a)
		fixture.SetAlias(t, b, a, "alice")
		for tag, link := range links {
			for _, target := range []string{link, name + tag} {
				if got := b.Fetch(target); got.Ref != name+tag || !isSaidIn(got.Verdict, "shares "+name+tag+" ") {
					t.Errorf("%s is %+v", target, got)
				}
			}
		}
		late := net.Add(a)
		if got := late.Fetch(links["1.0"]); got.Ref != name+"1.0" {
			t.Errorf("who has heard of nothing yet gets %+v", got)
		}
	})
}

// If one node shares a platform and another the whole image, it can be fetched while the registry and either node are
// down.
func TestShareWithOfflineSharer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 391, Layers: []int64{2 << 20}, Platforms: []string{"linux/" + runtime.GOARCH, "linux/riscv64"}}.Lay(t)
		o.PushAll(l, "1.0")
		net := fixture.DistantNodes(t, 3)
		a, b, reader, name := net.Node(0), net.Node(1), net.Node(2), o.Host+"/org/app:1.0"
		fixture.Share(t, a, api.ShareRequest{Name: name})
		all := fixture.Share(t, b, api.ShareRequest{Name: name, AllPlatforms: true})
		fixture.AwaitLogApplied(t, reader, a)
		fixture.AwaitLogApplied(t, reader, b)
		fixture.SetAlias(t, reader, b, "bob")
		a.Stop()
		o.Server.Close()
		if got := reader.Fetch(name); got.Size != all.Size || got.Ref != name {
			t.Errorf("fetched %+v", got)
		}
	})
}
