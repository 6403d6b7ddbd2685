//go:build e2e

package clients

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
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
	pub, err := alice.Primary().Actions.Images.Publish(ctx, api.PublishRequest{Source: "docker-daemon:" + repo + ":made", As: "me/" + repo + ":1"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	docker.Must("rmi", repo+":made")
	fixture.SetAlias(t, bob, alice, "alice")
	if _, err := bob.Primary().Actions.People.Trust(ctx, api.TrustRequest{Name: "alice", Keys: []string{string(alice.Primary().Me.ID)}}); err != nil {
		t.Fatal(err)
	}
	got, err := bob.Primary().Fetch(ctx, api.FetchRequest{Target: pub.Magnet, Load: true}, nil)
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
		s, err := bob.Primary().Actions.Images.Show(ctx, pub.Magnet)
		if err != nil || s.Standing == nil || s.Standing.People != 1 || s.Standing.Score < 1 {
			return fmt.Errorf("it stands %+v, %w", s.Standing, err)
		}
		return nil
	})
}

// The list and the proof of a period without events name the container that ran all through it.
func TestJournalPeriod(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker, bin, image := tool.Docker(t), fixture.Program(t), fixture.Unique()+":1"
	home := testnet.Run(t, bin, testnet.Home(t), "--watch-docker").Home()
	says := func(script, want string) error {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script, bin)
		cmd.Env = append(cmd.Environ(), "DOCKCHAIN_HOME="+home)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			return errors.Join(err, fmt.Errorf("%s printed %q, want %q", script, out, want))
		}
		return nil
	}
	importImage(t, docker, 1000, image)
	docker.Must("run", "-d", "--name", "payments", "--network", "none", "-v", bin+":/dockchain:ro", image,
		"/dockchain", "run", "--home", "/data")
	testnet.AwaitNil(t, "the start", func() error { return says("$0 journal", "container start") })
	now := time.Now()
	period := " --since " + now.Format(time.RFC3339Nano) +
		" --until " + now.Add(time.Microsecond).Format(time.RFC3339Nano)
	docker.Must("kill", "payments")
	if err := errors.Join(
		says("$0 journal --image "+image+period, "already running: payments"),
		says("$0 journal --all"+period, "already running: payments"),
		says("$0 journal prove"+period+" | $0 journal verify -", "already running: payments"),
		says("$0 journal -n 1", "the list is cut"),
	); err != nil {
		t.Error(err)
	}
}
