package fetch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

// A call reveals the reader's address to DHT nodes, so the link's addresses and the connected peers get this much time
// first. A public address, such as one of IPv6, gets as long as a dial may take.
const (
	callDelay         = time.Second
	doubtfulCallDelay = 5 * time.Second
	// silentHolderDelay is how long a connected node may send nothing and still count as a holder. It may be a neighbour
	// who only has the same private address as the author.
	silentHolderDelay = 5 * time.Second
)

// callNodeOfLink meets the node of the magnet link t through BitTorrent's DHT, and passes it to fn. It does so only if
// the link has no open address, and only while lacksHolder returns true and that node is not connected. It watches
// that until ctx is done, because the node may crash, or lose its line.
func (f *Fetcher) callNodeOfLink(
	ctx context.Context, t authorlog.Target, failures *peers.Failures, lacksHolder func() bool, fn func(peer.ID),
) {
	scope, nodes := peeraddr.ScopeOf(t.Magnet.Addrs), slices.Sorted(maps.Keys(peers.GroupByPeer(t.Magnet.Addrs)))
	if len(nodes) == 0 || scope == peeraddr.Open || scope == peeraddr.ThisMachine {
		return
	}
	id, delay := nodes[0], callDelay // a node names only itself in its links
	if scope == peeraddr.Doubtful {
		delay = doubtfulCallDelay
	}
	isNeeded := func() bool { return lacksHolder() && !slices.Contains(f.deps.Net.Connected(), id) }
	for retry.Sleep(ctx, delay) {
		if !isNeeded() {
			continue
		}
		err := f.callWhile(ctx, id, failures, isNeeded)
		if slices.Contains(f.deps.Net.Connected(), id) {
			fn(id)
		}
		if errors.Is(err, errors.ErrUnsupported) {
			return
		}
	}
}

// callWhile calls the node id until it answers, or isNeeded returns false.
func (f *Fetcher) callWhile(ctx context.Context, id peer.ID, failures *peers.Failures, isNeeded func() bool) error {
	var watch sync.WaitGroup
	defer watch.Wait()
	call, hangUp := context.WithCancel(ctx)
	defer hangUp()
	watch.Go(func() {
		for retry.Sleep(call, callDelay) {
			if !isNeeded() {
				hangUp()
			}
		}
	})
	err := f.deps.Seeker.Call(call, id, failures.RecordCall)
	if err == nil || !isNeeded() {
		failures.RecordCall(nil)
	}
	return err
}

// lacksHolder reports whether no connected node seems to have the image.
func (d *download) lacksHolder() bool {
	return !d.hasConnectedHolder() || d.external.idle.Elapsed(d.fetcher.deps.Pause.Active()) > silentHolderDelay
}
