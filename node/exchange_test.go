package node_test

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// The Exchange of a node has its own copy of the author, which must follow key rotations.
func TestMeFollowsKeyRotation(t *testing.T) {
	t.Parallel()
	n, err := node.OpenOffline(node.Config{Home: t.TempDir(), Network: "test", WorkBits: -1}, authortest.DiscardLogger)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	x := n.Exchange()
	for i := range 2 {
		status, err := x.RotateKeys(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got, want := x.Me.Key.Public().Fingerprint(), status.Keys[0]; got != want {
			t.Errorf("after rotation %d, Me.Key is %s, want %s", i+1, got, want)
		}
	}
}
