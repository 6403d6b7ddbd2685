//go:build e2e

package clients

import (
	"errors"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// skopeo inspects an image without any layer being fetched. It copies one platform by tag, or by digest without an
// earlier pull of the tag, also for an older release.
func TestSkopeoGetsOnePlatform(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	skopeo := tool.New(t, "skopeo", "--insecure-policy")
	net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
	old, layout := fixture.MultiPlatformImage(901).Lay(t), fixture.MultiPlatformImage(902).Lay(t)
	net.Node(0).PublishLayout("app:1.0", old)
	pub := net.Node(0).PublishLayout("app:1.0", layout)
	fixture.AwaitSameLog(t, pub.Author, 3, net.Nodes()...)
	name := func(n *testnet.Node) string {
		return "docker://" + fixture.Localhost(t, n.Addresses().Registry) + "/" + pub.Author + "/app"
	}
	copied := func(n *testnet.Node, what string) {
		t.Helper()
		out, err := skopeo.Try("copy", "--override-arch", "arm64", "--src-tls-verify=false", name(n)+what, "oci:"+t.TempDir()+":1")
		if err != nil {
			t.Errorf("copying %s: %v: %s", what, err, out)
		}
	}
	n := net.Node(1)
	for _, args := range [][]string{{"inspect"}, {"inspect", "--raw"}, {"inspect", "--config"}} {
		if out, err := skopeo.Try(append(args, "--tls-verify=false", name(n)+":1.0")...); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	fixture.Collect(t, n, -1) // what was looked at is read again when it is wanted
	copied(n, ":1.0")
	fixture.WantPlatforms(t, n, layout, "arm64")
	testnet.Await(t, "the platform to be held", func() bool {
		s, err := n.Primary().Status(t.Context())
		return err == nil && s.Images == 1
	})
	fixture.WantOnlyARM64(t, n, pub)

	for _, l := range []*testnet.Layout{old, layout} {
		manifest, _ := fixture.PlatformDigests(t, l, "arm64")
		copied(net.Node(2), "@"+manifest.String())
		fixture.WantPlatforms(t, net.Node(2), l, "arm64")
	}
	manifest, _ := fixture.PlatformDigests(t, old, "riscv64")
	got, err := fixture.FetchPlatform(t, n, pub.Author+"/app@"+manifest.String(), "", "oci:"+t.TempDir())
	if err != nil || got.Platform != "linux/riscv64" {
		t.Errorf("fetched by the digest of a platform: %+v, %v", got, err)
	}
	fixture.WantPlatforms(t, n, old, "riscv64")
	net.Node(0).Stop()
	net.Node(2).Stop()
	n.Restart()
	copied(n, ":1.0") // with nobody else there
	if _, err := (fixture.NewPuller(t, n)).Try(pub.Author + "/app@" + digest.FromString("nothing").String()); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("a digest that no release has: %v", err)
	}
}
