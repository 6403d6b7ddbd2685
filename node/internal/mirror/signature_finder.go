package mirror

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Neighbours give each other what registries give to anybody.
type Neighbours interface {
	IsNeighbour(p peer.ID) bool
	// Broadcast gives what they answer in time.
	Broadcast(ctx context.Context, op string, question []byte) [][]byte
}

// SignatureFinder asks registries, and remembers what they said.
type SignatureFinder struct {
	*Room

	log        *slog.Logger
	pullConfig transfers.PullConfig
	registry   Registry // nil: none is asked
	searches   *transfers.Tasks[*signatureSearch]
	cooldown   transfers.Cooldown
	stale      atomic.Int64
	site       Neighbours
}

// NewSignatureFinder asks nobody yet.
func NewSignatureFinder(r *Room, site Neighbours, registry Registry, log *slog.Logger) *SignatureFinder {
	return &SignatureFinder{Room: r, log: log, pullConfig: r.Transfers.PullConfig, registry: registry, site: site, searches: transfers.NewTasks[*signatureSearch](maxSearches, r.Transfers.PullConfig.Linger)}
}

// StaleCount counts the answers that were old, because a registry could not be asked.
func (s *SignatureFinder) StaleCount() int64 { return s.stale.Load() }

// Stop ends the asking.
func (s *SignatureFinder) Stop() { s.searches.StopAll() }
