package fetch

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// infoHedgeDelay is how long to wait for an info dictionary before asking another holder. It shares the link with the
// layers, and is needed only after them.
const infoHedgeDelay = 2 * time.Second

// fetchInfo requests the image torrent's info dictionary from each holder once, until it succeeds or ctx ends. This
// avoids a second SHA-1 pass over the image.
//
// The signed infohash authenticates the dictionary, including the blob digests. Only the piece hashes go unchecked. If
// they are wrong, no node can serve the torrent to ordinary clients, because the swarm hashes each piece before
// serving it to them.
func (d *download) fetchInfo(ctx context.Context) {
	hedge, release := d.holders.Hedge(d.holders.Holders, infoHedgeDelay)
	defer release()
	hedge.Complete = ctx.Done()
	info, err := peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) ([]byte, error) {
		return d.fetcher.deps.Peers.RequestInfo(ctx, p, d.ih)
	})
	if err == nil {
		err = d.hashing.Torrent.Believe(info)
	}
	if err != nil {
		d.fetcher.log.Debug("cannot get the image torrent's info dictionary", "infohash", d.ih, "err", err)
	}
}
