package mirror

import (
	"errors"
	"log/slog"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// HolderFinderDeps are the dependencies of [HolderFinder].
type HolderFinderDeps struct {
	Index     *index.Index
	Net       peers.Network // nil offline
	Pause     peers.Pause
	Peers     *peers.Peers
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Seeder    *images.Seeder
}

// HolderFinder finds holders.
type HolderFinder struct {
	deps HolderFinderDeps
	log  *slog.Logger
}

// NewHolderFinder asks nobody yet.
func NewHolderFinder(deps HolderFinderDeps, log *slog.Logger) *HolderFinder {
	return &HolderFinder{deps, log}
}

// ErrNoHolders: nobody in the swarm is known to have it.
var ErrNoHolders = errors.New("nobody in the swarm has it")
