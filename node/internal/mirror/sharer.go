package mirror

import (
	"context"
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Sharer shares images.
type Sharer struct {
	*Room

	log       *slog.Logger
	nameLocks transfers.KeyedMutex // by name
}

// NewSharer shares nothing yet that was not shared before.
func NewSharer(r *Room, log *slog.Logger) *Sharer {
	return &Sharer{Room: r, log: log}
}

// visibilitySource is a registry client that knows what anybody gets.
type visibilitySource interface {
	IsOpen(ctx context.Context, ref upstream.Ref) (bool, error)
}
