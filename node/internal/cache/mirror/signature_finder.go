package mirror

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

// Neighbours is the part of [Site] that a SignatureFinder uses to exchange signatures with nearby nodes.
type Neighbours interface {
	mayCopySignatures(p peer.ID, repository string, d digest.Digest) bool
	requestMembersSignatures(ctx context.Context, d digest.Digest) [][]byte
	IsNeighbour(p peer.ID) bool
	// RequestSignatures asks neighbours for the signatures of image d, and returns their responses.
	RequestSignatures(ctx context.Context, d digest.Digest) [][]byte
}

// SignatureFinderDeps are the dependencies of [SignatureFinder].
type SignatureFinderDeps struct {
	Store      *store.Store
	Clock      clock.Source
	Registries access.Registries // client for third-party registries; nil if they are not used
	Transfers  *transfers.Transfers
	Site       Neighbours
}

// A SignatureFinder finds and caches the signatures of images in other registries.
type SignatureFinder struct {
	deps       SignatureFinderDeps
	log        *slog.Logger
	pullConfig transfers.PullConfig
	searches   *transfers.Tasks[*signatureSearch]
	cooldown   transfers.Cooldown
	stale      atomic.Int64
}

// NewSignatureFinder returns a SignatureFinder.
func NewSignatureFinder(deps SignatureFinderDeps, log *slog.Logger) *SignatureFinder {
	return &SignatureFinder{
		deps:       deps,
		log:        log,
		pullConfig: deps.Transfers.PullConfig,
		searches:   transfers.NewTasks[*signatureSearch](maxSearches, deps.Transfers.PullConfig.Linger),
	}
}

// StaleCount returns how often cached signatures were used because a registry was unavailable.
func (s *SignatureFinder) StaleCount() int64 { return s.stale.Load() }

// Stop cancels all running signature searches.
func (s *SignatureFinder) Stop() { s.searches.StopAll() }
