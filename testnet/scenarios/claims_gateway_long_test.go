//go:build long

package scenarios

import (
	"bufio"
	"context"
	"io"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/trust/claims"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/netns"
)

// startClaim runs "author claim" on n until it waits for the proof. finish returns its further messages and its result.
func startClaim(t *testing.T, n *testnet.Node, name string) (finish func() (string, error)) {
	t.Helper()
	program := fixture.Program(t)
	ctx, cancel := testnet.Deadline(t)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, program, "author", "claim", name, "--yes", "--home", n.Home())
	pipe, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	stderr := bufio.NewReader(pipe)
	for said := ""; !strings.Contains(said, "waiting:"); {
		line, err := stderr.ReadString('\n')
		if said += line; err != nil {
			t.Fatalf("author claim did not wait: %v\n%s", cmd.Wait(), said)
		}
	}
	return func() (string, error) {
		rest, _ := io.ReadAll(stderr) // Wait reports a failure
		return string(rest), cmd.Wait()
	}
}

// A gateway signs with the author's key, so the author's node signs only through the keeper. Waiting signs nothing.
//
// It runs in real time, because commands are processes.
func TestClaimWaitsBesideGateway(t *testing.T) {
	t.Parallel()
	listener := sim.Listen(t)
	web, err := netns.NewWeb(listener)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = web.Close() })
	dial := func(context.Context, string, string) (net.Conn, error) { return sim.Dial(t, listener.Addr().String()) }
	var keeperAddresses []string
	var ciKey string
	nodes := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Names = claims.Config{Check: true, Pause: time.Hour, Roots: web.Roots(), Dial: dial}
		cfg.Keeper, cfg.CIKey = keeperAddresses, ciKey
	}).Start()
	keeper := nodes.Node(0)
	keeperAddresses = keeper.Addresses().Peer
	alice := nodes.Add(keeper)
	author := fixture.AuthorID(t, alice)
	if _, err := clientOf(keeper).Pin(t.Context(), api.PinRequest{Target: author + "/*", Follow: true}, nil); err != nil {
		t.Fatal(err)
	}
	synced, err := clientOf(alice).Sync(t.Context(), api.SyncRequest{})
	if err != nil {
		t.Fatal(err)
	}
	if ciKey, err = node.ExportCIKey(alice.Home(), synced); err != nil {
		t.Fatal(err)
	}
	nodes.Add(keeper, alice).Publish("app:1", fixture.TinyImage(4510))

	proved, ended := startClaim(t, alice, "proved.example"), startClaim(t, alice, "ended.example")
	web.Put("proved.example"+fixture.WellKnown, author)
	if _, err := clientOf(alice).EndClaim(t.Context(), api.ClaimRequest{Name: "ended.example"}); err != nil {
		t.Fatal(err)
	}
	if said, err := proved(); err != nil {
		t.Errorf("the proved claim: %v\n%s", err, said)
	}
	if said, err := ended(); err == nil || !strings.Contains(said, "the claim was ended meanwhile") {
		t.Errorf("the ended claim: %v\n%s", err, said)
	}
	if all, err := clientOf(alice).Claims(t.Context()); err != nil || len(all) != 1 || !all[0].Holds {
		t.Errorf("Claims = %+v, %v; want only proved.example, which holds", all, err)
	}
}
