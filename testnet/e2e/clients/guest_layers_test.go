//go:build e2e

package clients

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// containerd requests all layers at once, and gives up after five 429s. Here the first eight layers take longer than
// five times the server's patience.
func TestGuestLayers(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Guests = guests.Config{Name: "localhost:8080", Listen: "127.0.0.1:8080", Patience: time.Second}
	}).Start().Node(0)
	n.Publish("app:1", testnet.Image{Seed: 1, Layers: slices.Repeat([]int64{1e6}, 12)})
	slow := api.LimitsRequest{LimitsChange: api.LimitsChange{Classes: map[string]swarmdefs.Rates{"guests": {Upload: 1e6}}}}
	if _, err := api.NewLocalClient(n.Handler()).SetLimits(t.Context(), slow); err != nil {
		t.Fatal(err)
	}
	tool.StartContainerd(t, nil).Must("content", "fetch", "--plain-http", "localhost:8080/app:1")
}
