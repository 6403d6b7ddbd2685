package swarm

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func TestPeerErrorsAreReported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tn *town) {
		tn.settle("refuses", func(_ string, c net.Conn) {
			_, _ = io.CopyN(io.Discard, c, int64(preambleSize))
			time.Sleep(time.Millisecond) // until the peer waits for the handshake
			_ = c.Close()
		})
		var failed sync.Map
		job := newBlob(t, 1, 1000).job(t, "gone", "refuses")
		job.Patience, job.PeerFailed = 5*time.Second, func(peer string, err error) { failed.Store(peer, err) }
		if _, err := tn.node("bob").Fetch(t.Context(), job); !errors.Is(err, swarmdefs.ErrNoPeers) {
			t.Errorf("got %v", err)
		}
		for _, peer := range job.Peers {
			if _, ok := failed.Load(peer); !ok {
				t.Errorf("no error of %s", peer)
			}
		}
	})
}
