package p2p

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"github.com/dockchains/dockchain/internal/retry"
)

// tableRefreshInterval is how often the node looks for DHT peers that it has missed. That takes a lookup for each
// bucket and dials many peers. It can be rare, because newcomers contact their nearest peers themselves, and kad-dht
// refreshes a table of ten peers or fewer every two minutes.
const tableRefreshInterval = 3 * time.Hour

// refreshTable refreshes the routing table periodically until ctx is done. The phase is random, so that nodes which
// started together do not refresh together.
func (h *Host) refreshTable(ctx context.Context) error {
	for wait := rand.N(tableRefreshInterval); retry.Sleep(ctx, wait); wait = tableRefreshInterval {
		if err := h.Refresh(ctx); err != nil {
			h.log.Debug("routing table not refreshed", "err", err)
		}
	}
	return ctx.Err()
}

// repairTable replaces routing table entries whose addresses have expired with connected DHT servers. It sends
// nothing. A lookup that starts from a bucket of such entries would fail.
func (h *Host) repairTable() {
	table, known := h.dht.RoutingTable(), h.base.Peerstore()
	for _, id := range table.ListPeers() {
		if len(known.Addrs(id)) == 0 && h.base.Network().Connectedness(id) != network.Connected {
			table.RemovePeer(id)
		}
	}
	for _, id := range h.base.Network().Peers() {
		if spoken, _ := known.SupportsProtocols(id, h.kadProto); len(spoken) > 0 && !h.onlyRelayed(id) {
			// The entry is replaceable, because the peer has not answered a query. A full bucket refuses it.
			_, _ = table.TryAddPeer(id, false, true)
		}
	}
}
