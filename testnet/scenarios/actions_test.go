package scenarios

import (
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An image that was deleted in the registry can be pulled once it is published again.
func TestPublishUndeletes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, image := testnet.New(t, 1).Start().Node(0), fixture.TinyImage(1).Lay(t)
		n.PublishLayout("app:1", image)
		deleteManifest(t, n.Addresses().Registry, "me/app", image.Root.Digest)
		if _, status := fixture.Get(t, "http://"+n.Addresses().Registry+"/v2/me/app/manifests/1"); status != http.StatusNotFound {
			t.Fatalf("the deleted image has status %d", status)
		}
		n.PublishLayout("app:1", image)
		pullLayout(t, n.Addresses().Registry, "me/app", "1", image)
	})
}

// A key rotation changes the peer ID only if a clone of the node uses it too.
func TestRotationResetsCopiedPeerID(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		hub, a, b, _ := copied(t, 1)
		join(hub, a.Start(), b.Start())
		awaitRefused(t, a, 2, api.ErrCopied)
		for _, cloned := range []bool{true, false} {
			before := a.ID()
			if _, err := a.Primary().Actions.Keys.RotateKeys(t.Context()); err != nil {
				t.Fatal(err)
			}
			join(hub, a.Restart())
			if changed := a.ID() != before; changed != cloned {
				t.Fatalf("the peer ID changed: %t, want %t", changed, cloned)
			}
		}
	})
}

// A log that did not fit the budget is fetched when the user reads it.
func TestReadingFetchesLeftOutLog(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { cfg.LogBudget = 1 }).Start().Connect().AwaitPeers(1)
		laptop, app := net.Node(0).Primary(), net.Node(1).Publish("app:1", fixture.TinyImage(1))
		testnet.Await(t, "the log to be left out", func() bool { return laptop.Quotas.Limits().Partial })
		if log, err := laptop.Actions.Logs.Log(t.Context(), api.LogRequest{Author: app.Author}); err != nil || log.Size != 2 {
			t.Errorf("the log has %d entries, want 2: %v", log.Size, err)
		}
	})
}
