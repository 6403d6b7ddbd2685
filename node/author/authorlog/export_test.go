package authorlog

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// NewEmptyNet returns a network whose nodes answer requests for logs, but have only their own.
func NewEmptyNet(t *testing.T) peers.Network {
	net, _ := newLogNet(t, 0, 0)
	return net
}

// SimulateSuspend makes it seem that the machine has just slept for d.
func (syncer *Syncer) SimulateSuspend(d time.Duration) { syncer.outages.checked = time.Now().Add(-d) }
