package signatures

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Neighbours is the part of site.Site that a Finder uses to exchange signatures with nearby nodes.
type Neighbours interface {
	MayCopySignatures(p peer.ID, repository string, d digest.Digest) bool
	RequestMembersSignatures(ctx context.Context, d digest.Digest) [][]byte
	IsNeighbour(p peer.ID) bool
	// RequestSignatures asks neighbours for the signatures of image d, and returns their responses.
	RequestSignatures(ctx context.Context, d digest.Digest) [][]byte
}

// FinderDeps are the dependencies of [Finder].
type FinderDeps struct {
	Store      *store.Store
	Clock      clock.Source
	Registries access.Registries // client for third-party registries; nil if they are not used
	Transfers  *transfers.Transfers
	Site       Neighbours
}

// A Finder finds and caches the signatures of images in other registries.
type Finder struct {
	deps       FinderDeps
	log        *slog.Logger
	pullConfig transfers.PullConfig
	searches   *transfers.Tasks[*signatureSearch]
	cooldown   transfers.Cooldown

	recordsWritten atomic.Uint64
}

// NewFinder returns a Finder.
func NewFinder(deps FinderDeps, log *slog.Logger) *Finder {
	return &Finder{
		deps:       deps,
		log:        log,
		pullConfig: deps.Transfers.PullConfig,
		searches:   transfers.NewTasks[*signatureSearch](maxSearches, deps.Transfers.PullConfig.Linger),
	}
}

// Stop cancels all running signature searches.
func (s *Finder) Stop() { s.searches.StopAll() }
