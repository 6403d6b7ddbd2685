// Package peers asks other nodes, and remembers how they behaved. What nodes ask
// each other, and how it is written, stands in wire.go. Nothing that comes from a
// peer is believed here: it is parsed strictly, and whoever asked verifies it.
package peers

import (
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/reputation"
)

// Deps are the dependencies of [Peers].
type Deps struct {
	Reputation *reputation.Book
	Clock      clock.Source
	Net        Network // nil offline
}

// Peers sends requests to other nodes, and records their behaviour in the reputation book.
type Peers struct {
	deps     Deps
	log      *slog.Logger
	Started  time.Time
	baseline clockBaseline
}

// New returns a Peers. It records the current time as the baseline for comparing clocks.
func New(deps Deps, log *slog.Logger) *Peers {
	return &Peers{
		deps:     deps,
		log:      log,
		Started:  time.Now(),
		baseline: newClockBaseline(deps.Clock.Now),
	}
}
