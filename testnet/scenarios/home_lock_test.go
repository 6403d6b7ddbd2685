package scenarios

import (
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A second node on the same data directory reports that it is locked.
//
// It runs in real time, because the lock is between processes.
func TestLockedHome(t *testing.T) {
	bin, home := fixture.Program(t), testnet.Home(t)
	testnet.Run(t, bin, home)
	second := testnet.Launch(t, bin, home)
	testnet.Await(t, "the second node to end", second.Exited)
	if !second.Log("dockchain: ") || second.Log("goroutine") {
		t.Error("the second node does not say why in one line")
	}
}
