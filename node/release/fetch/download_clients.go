package fetch

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// pauseCheckTimeout limits how long silent holders delay the use of ordinary clients.
const pauseCheckTimeout = time.Second

// clientAddrs returns the link's addresses of ordinary clients, less those of the connected holders that skip selects.
// On that port, a holder that returns from a pause would send whole pieces, with the bytes that were reused.
func (d *download) clientAddrs(ctx context.Context, skip func(context.Context, peer.ID) bool) []string {
	addrs := slices.Clone(d.external.link.Peers)
	if len(addrs) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, pauseCheckTimeout)
	defer cancel()
	holders := d.holders.Holders()
	for _, p := range d.fetcher.deps.Net.PeerInfos() {
		ip, _, err := net.SplitHostPort(p.Status.Address)
		isOfPeer := func(addr string) bool {
			host, _, _ := net.SplitHostPort(addr)
			return host == ip
		}
		if err == nil && slices.Contains(holders, p.ID) && slices.ContainsFunc(addrs, isOfPeer) && skip(ctx, p.ID) {
			addrs = slices.DeleteFunc(addrs, isOfPeer)
		}
	}
	return addrs
}

// isPaused asks p for a list that no node has. A paused node of any release answers that it is busy.
func (d *download) isPaused(ctx context.Context, p peer.ID) bool {
	req := peers.Encode(peers.BlobRequest{Digest: digest.FromString("")})
	_, err := d.fetcher.deps.Net.Request(ctx, p, peers.OpChunks, req)
	return errors.Is(err, peers.ErrBusy)
}
