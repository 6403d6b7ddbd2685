// Package peers asks other nodes, and remembers how they behaved. What nodes ask
// each other, and how it is written, stands in wire.go. Nothing that comes from a
// peer is believed here: it is parsed strictly, and whoever asked verifies it.
package peers

import (
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/node/internal/domains"
)

// Peers asks the other nodes of the network.
type Peers struct {
	*domains.Domains

	log      *slog.Logger
	Started  time.Time
	baseline clockBaseline
}

// New begins to watch the clock, which is compared with those of peers.
func New(d *domains.Domains, log *slog.Logger) *Peers {
	return &Peers{Domains: d, log: log, Started: time.Now(), baseline: newClockBaseline(d.Now)}
}
