//go:build e2e

package clients

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// runToEnd runs a container, which stays until the test ends: a busy node may come too late to see which
// image one had that removed itself.
func runToEnd(t *testing.T, docker tool.Client, image string) {
	t.Helper()
	name := fixture.Unique()
	docker.Must("run", "--name", name, "--network", "none", image)
}

// Containers that Docker runs from a release loaded by the node count towards the repository's local standing.
func TestLocalRunsCountForStanding(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) { cfg.WatchDocker = i == 1 }).Start().Connect().AwaitPeers(1)
	alice, bob := net.Node(0), net.Node(1)
	repo := fixture.Unique()
	importImage(t, docker, 1000, repo+":made")
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	pub, err := alice.Exchange().Publish(ctx, exchange.PublishRequest{Source: "docker-daemon:" + repo + ":made", As: "me/" + repo + ":1"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	docker.Must("rmi", repo+":made")
	fixture.SetAlias(t, bob, alice, "alice")
	if _, err := bob.Exchange().Trust(ctx, exchange.TrustRequest{Name: "alice", Keys: []string{string(alice.Exchange().Me.ID)}}); err != nil {
		t.Fatal(err)
	}
	got, err := bob.Exchange().Fetch(ctx, exchange.FetchRequest{Target: pub.Magnet, Load: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	runToEnd(t, docker, got.Loaded)
	var ran api.RanImage
	testnet.AwaitNil(t, "the journal to have it", func() error {
		top, err := fixture.APIOf(bob).Top(ctx, api.TopRequest{Image: repo})
		if err != nil || len(top.Images) != 1 || top.Images[0].Clean != 1 {
			return fmt.Errorf("it has %+v, %w", top.Images, err)
		}
		ran = top.Images[0]
		return nil
	})
	if ran.Digest != pub.Digest || ran.Release != "alice/"+repo+":1" {
		t.Errorf("it is %+v, want %s", ran, pub.Digest)
	}
	bob.Restart()
	testnet.AwaitNil(t, "its standing to rest on that", func() error {
		s, err := bob.Exchange().Show(ctx, pub.Magnet)
		if err != nil || s.Standing == nil || s.Standing.People != 1 || s.Standing.Score < 1 {
			return fmt.Errorf("it stands %+v, %w", s.Standing, err)
		}
		return nil
	})
}
