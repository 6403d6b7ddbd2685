package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A long log syncs with little retransmission over connections that keep breaking.
func TestLogSyncResumes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewLongLog(t, 3000, 128<<10)
		l.Sync(t)
		if sent := l.Cutter.Bytes(); sent > l.Bytes*13/10 {
			t.Errorf("%d bytes were sent for a log of %d", sent, l.Bytes)
		}
	})
}
