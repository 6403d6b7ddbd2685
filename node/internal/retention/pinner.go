package retention

import (
	"context"
	"log/slog"
	"sync"
)

// Pinner keeps what is pinned.
type Pinner struct {
	*Room

	log   *slog.Logger
	State *PinState
}

// NewPinner reads back what is kept.
func NewPinner(r *Room, cfg StorageConfig, log *slog.Logger) (*Pinner, error) {
	x := &Pinner{Room: r, log: log, State: newPinState(cfg)}
	if err := x.loadPins(); err != nil {
		return nil, err
	}
	return x, x.loadReplicas()
}

// Run holds what others ask for, and follows tags of other registries, until ctx ends.
func (k *Pinner) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { k.acceptReplicas(ctx) })
	wg.Go(func() { k.pollTags(ctx) })
	<-ctx.Done()
	k.Preheater.Stop()
	wg.Wait()
}
