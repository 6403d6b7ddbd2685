package retention

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Donor is what is lent.
type Donor struct {
	*Room
	log       *slog.Logger
	mu        sync.Mutex
	donations map[metainfo.Infohash]donation
}

// NewDonor reads back what is held.
func NewDonor(r *Room, log *slog.Logger) (*Donor, error) {
	x := &Donor{Room: r, log: log, donations: map[metainfo.Infohash]donation{}}
	return x, x.load()
}

// Run fills the room until ctx ends, or empties it where none is lent any more.
func (l *Donor) Run(ctx context.Context) {
	for {
		l.prune(ctx)
		if l.capacity() <= 0 || !l.awaitRound(ctx) {
			return
		}
		l.fill(ctx)
	}
}

func (l *Donor) capacity() int64 { return l.Pinner.State.Cfg.ShareRoom }
