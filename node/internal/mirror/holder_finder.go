package mirror

import (
	"errors"
	"log/slog"
)

// HolderFinder finds holders.
type HolderFinder struct {
	*Room

	log *slog.Logger
}

// NewHolderFinder asks nobody yet.
func NewHolderFinder(r *Room, log *slog.Logger) *HolderFinder {
	return &HolderFinder{r, log}
}

// ErrNoHolders: nobody in the swarm is known to have it.
var ErrNoHolders = errors.New("nobody in the swarm has it")
