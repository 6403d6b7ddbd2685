package seeders

import (
	"errors"
	"log/slog"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/release/seed"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Deps are the dependencies of [Finder].
type Deps struct {
	Index     *index.Index
	Net       peers.Network // the peer-to-peer network; nil if the node is offline
	Pause     peers.Pause
	Peers     *peers.Peers
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Seeder    *seed.Seeder
}

// A Finder finds the peers that have a blob of a released or shared image. Its queries reveal the digest, so
// use it only for public images.
type Finder struct {
	deps Deps
	log  *slog.Logger
}

// NewFinder returns a Finder.
func NewFinder(deps Deps, log *slog.Logger) *Finder {
	return &Finder{deps, log}
}

// ErrNoHolders means that no peer is known to have the blob.
var ErrNoHolders = errors.New("nobody in the swarm has it")
