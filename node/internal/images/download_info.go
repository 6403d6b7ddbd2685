package images

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"
)

// fetchInfo requests the image torrent's info dictionary from each holder once, until it succeeds or ctx ends. This
// avoids a second SHA-1 pass over the image.
//
// The signed infohash authenticates the dictionary, including the blob digests. Only the piece hashes go unchecked. If
// they are wrong, no node can serve the torrent to ordinary clients, because the swarm hashes each piece before
// serving it to them.
func (d *download) fetchInfo(ctx context.Context) {
	grown, cancel := d.holders.Subscribe()
	defer cancel()
	asked := map[peer.ID]int{}
	for {
		for _, p := range d.rankedPeers(nil, asked) {
			asked[p]++
			info, err := d.fetcher.deps.Peers.RequestInfo(ctx, p, d.ih)
			if err == nil {
				err = d.hashing.Torrent.Believe(info)
			}
			if err == nil {
				return
			}
			d.fetcher.log.Debug("cannot get the image torrent's info dictionary", "peer", p, "err", err)
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return
		}
	}
}
