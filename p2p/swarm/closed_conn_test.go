package swarm

import (
	"testing"

	"github.com/anacrolix/torrent"
)

func TestLibraryHasTheClaimsOfPeers(t *testing.T) {
	if all, some := peerPieceFields(&torrent.PeerConn{}); all == nil || some == nil {
		t.Error("the library has changed: see whether it still counts the pieces of closed connections")
	}
}
