package images

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"
)

// fetchInfo asks the holders of the image for the info dict of its torrent, each
// once, until one has it or ctx ends. That spares a second SHA-1 of every byte.
// The infohash, which the release commits to, binds the dict, and the dict the
// digests of the image; only its piece hashes are taken on trust. Where they are
// wrong, the link gives ordinary clients nothing, from any node that holds the
// image: the swarm hashes each piece before it serves it to them.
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
			d.fetcher.log.Debug("image torrent not learned", "peer", p, "err", err)
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return
		}
	}
}
