package keeping

import (
	"context"
	"log/slog"
	"sync"
)

// Keeper keeps what is pinned.
type Keeper struct {
	*Room

	log     *slog.Logger
	Keeping *Keeping
}

// NewKeeper reads back what is kept.
func NewKeeper(r *Room, cfg StorageConfig, log *slog.Logger) (*Keeper, error) {
	x := &Keeper{Room: r, log: log, Keeping: newKeeping(cfg)}
	if err := x.loadPins(); err != nil {
		return nil, err
	}
	return x, x.loadLent()
}

// Run holds what others ask for, and follows tags of other registries, until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { k.keepLending(ctx) })
	wg.Go(func() { k.keepTags(ctx) })
	<-ctx.Done()
	k.Preheating.Stop()
	wg.Wait()
}
