package seeders

import (
	"context"
	"errors"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Deps are the dependencies of [Finder].
type Deps struct {
	Index     *index.Index
	Net       peers.Network
	Pause     peers.Pause
	Peers     *peers.Peers
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Inventory *seed.Inventory
	Content   imageContent
	Gates     releaseGates
}

// These are the methods of package seed that this package uses.
type (
	imageContent interface {
		KnownLayer(d digest.Digest) (store.Torrent, error)
	}
	releaseGates interface {
		MayServeBlob(ctx context.Context, d digest.Digest) bool
	}
)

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
