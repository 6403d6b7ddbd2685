package fetch

import (
	"context"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A holderWatch notices the end of an outage during one swarm job. It is not safe for concurrent use.
type holderWatch struct {
	download    *download
	isConnected bool // a holder is connected
	hasReturned bool // a holder has connected after none was
	hasSource   bool // the job has a peer, or receives data
}

func (d *download) newHolderWatch() *holderWatch {
	return &holderWatch{download: d, isConnected: d.hasConnectedHolder()}
}

// update takes the job's progress. A first source shows that the link works, so the holders are then dialled without
// waiting for their backoff.
func (w *holderWatch) update(p swarmdefs.Progress) {
	isConnected, hasSource := w.download.hasConnectedHolder(), p.Peers > 0 || p.Rate >= minRate
	if hasSource && !w.hasSource && !isConnected {
		w.download.redialHolders()
	}
	w.hasReturned = w.hasReturned || (isConnected && !w.isConnected)
	w.isConnected, w.hasSource = isConnected, hasSource
}

// hasConnectedHolder reports whether a node that has the image is connected.
func (d *download) hasConnectedHolder() bool {
	connected := d.fetcher.deps.Net.Connected()
	return slices.ContainsFunc(d.holders.Reachable.List(), func(p peer.ID) bool { return slices.Contains(connected, p) })
}

func (d *download) redialHolders() {
	for _, p := range d.holders.Reachable.List() {
		d.lookups.Go(func() {
			ctx, cancel := context.WithTimeout(d.ctx, peers.QueryTimeout)
			defer cancel()
			if err := d.fetcher.deps.Net.Connect(ctx, "/p2p/"+p.String()); err != nil {
				d.fetcher.log.Debug("cannot reach a holder again", "peer", p, "err", err)
			}
		})
	}
}
