package mirror

import (
	"errors"
	"log/slog"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/release/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// HolderFinderDeps are the dependencies of [HolderFinder].
type HolderFinderDeps struct {
	Index     *index.Index
	Net       peers.Network // the peer-to-peer network; nil if the node is offline
	Pause     peers.Pause
	Peers     *peers.Peers
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Seeder    *images.Seeder
}

// A HolderFinder finds the peers that have a blob of a released or shared image. Its queries reveal the digest, so
// use it only for public images.
type HolderFinder struct {
	deps HolderFinderDeps
	log  *slog.Logger
}

// NewHolderFinder returns a HolderFinder.
func NewHolderFinder(deps HolderFinderDeps, log *slog.Logger) *HolderFinder {
	return &HolderFinder{deps, log}
}

// ErrNoHolders means that no peer is known to have the blob.
var ErrNoHolders = errors.New("nobody in the swarm has it")
