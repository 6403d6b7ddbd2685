package exchange

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/internal/peers"
)

// keepReputation writes what changed to the store, now and then and at the end.
func (x *Exchange) keepReputation(ctx context.Context) {
	tick := time.NewTicker(peers.FlushInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			x.storeReputation()
			return
		case <-tick.C:
			x.storeReputation()
		}
	}
}

func (x *Exchange) storeReputation() {
	if err := x.Store.SaveReputation(x.Reputation.Changed()); err != nil {
		x.log.Warn("cannot save the reputation of peers", "err", err)
	}
	x.rooms.Quotas.FlushUsage()
	x.rooms.Puller.TouchServed()
	x.rooms.Seeder.FlushAccessTimes()
}
