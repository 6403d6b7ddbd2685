package authorlog

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
)

// CatchUpIfAlive is [Syncer.CatchUp] for a peer that may have left. A log is fetched from one peer at a time, so a
// silent one would block all others. It must answer a ping before it gets its turn.
func (syncer *Syncer) CatchUpIfAlive(ctx context.Context, author ledger.AuthorID, from peer.ID) error {
	if err := syncer.deps.Peers.Ping(ctx, from); err != nil {
		return err
	}
	return syncer.CatchUp(ctx, author, from)
}
