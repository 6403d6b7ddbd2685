//go:build e2e

package clients

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// buildx has the user agent of ctr, but its look at an image is not a use.
func TestImagetoolsOnlyLooks(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	origin, layout := fixture.NewOrigin(t), fixture.MultiPlatformImage(1).Lay(t)
	origin.PushAll(layout, "1")
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"example.com": origin.Host}
	}).Start().Node(0)
	name := n.Addresses().Registry + "/example.com/org/app:1"
	wantNames := func(want int) {
		t.Helper()
		f, err := fixture.APIOf(n).Forecast(t.Context(), api.ForecastRequest{})
		if err != nil || len(f.Safe)+len(f.AtRisk) != want {
			t.Errorf("the forecast is %+v, %v; want %d names", f, err, want)
		}
	}

	inspect := tool.New(t, "docker", "buildx", "imagetools", "inspect")
	inspect.Must(name)
	inspect.Must("--format", "{{json .Image}}", name)
	wantNames(0)

	ctr := tool.StartContainerd(t, nil)
	ctr.Must("content", "fetch", "--plain-http", origin.Host+"/org/app:1")
	ctr.Must("content", "fetch", "--plain-http", name) // up to date
	wantNames(1)
}
