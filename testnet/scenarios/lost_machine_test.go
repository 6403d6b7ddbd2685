package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A machine that was off while the keys changed has the earlier next key, and cannot sign with it.
func TestThreatLostMachine(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3)
		reader, lost, restored := net.Node(0).Start(), net.Node(1).Start(), net.Node(2)
		author := lost.Publish("app:1", fixture.TinyImage(1070)).Author
		lost.Stop()
		join(reader, restoreTo(t, restored, lost.Backup()).Start())
		if _, err := restored.Primary().Signer.Restoration.NobodyElse(t.Context()); err != nil {
			t.Fatal(err)
		}
		status, err := restored.Primary().Actions.Keys.RotateKeys(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		fixture.AwaitSameLog(t, author, status.Size, reader, restored)
		restored.Stop()

		join(reader, lost.Start())
		awaitRefused(t, lost, 1071, api.ErrReplaced)
		fixture.AwaitSameLog(t, author, status.Size, reader, lost)
	})
}
