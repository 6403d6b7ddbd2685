package authorlog

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
)

// A partial node has other logs than its peers. Reconciling all logs would list the same difference again and again,
// and would not keep the user's logs current, because most peers lack them.

const (
	// A full node compares this many strangers' logs per second with its peers, which is about 70 MB a month.
	strangerCompareRate, strangerCompareBurst = 2, 100_000
	// listingInterval is how often a full node lists its logs for a peer that stays connected. Listings of up to
	// smallListing logs have no limit.
	listingInterval = 12 * time.Hour
	smallListing    = 16

	// indexCompareInterval is how often a partial node compares its logs with index nodes.
	indexCompareInterval = 30 * time.Minute
	// authorRefreshInterval is how often any node looks up the user's authors.
	authorRefreshInterval = 12 * time.Hour
	// settleTime is how long a node may need to find its place in the DHT.
	settleTime = time.Minute
)

// newSession starts a reconciliation. A full node compares only the user's logs and, at a limited rate, the other
// stored ones.
func (syncer *Syncer) newSession(full bool) (*reconcile.Session, error) {
	heads, q := syncer.deps.Catalog.Heads, syncer.deps.Quotas
	if !full {
		return reconcile.New(heads), nil
	}
	authors := slices.Collect(maps.Keys(q.keptAuthors()))
	if syncer.strangerCompares.AllowN(time.Now(), min(heads.Len(), strangerCompareBurst)) {
		for author := range q.State.inventory.All() {
			authors = append(authors, ledger.AuthorID(author))
		}
	}
	return reconcile.NewSubset(heads, authors)
}

// unwanted returns a filter that matches strangers' new logs if this node is full, and nothing otherwise.
func (syncer *Syncer) unwanted() func(reconcile.Head) bool {
	if !syncer.deps.Quotas.isFull() {
		return func(reconcile.Head) bool { return false }
	}
	needed := syncer.deps.Quotas.neededAuthors()
	return func(h reconcile.Head) bool {
		_, known := syncer.deps.Catalog.headOf(h.Author)
		return !known && !needed[h.Author]
	}
}

// headsFor returns the heads with which to answer a peer's reconciliation request. If the peer compares all logs with
// this full node too often, it sees only this node's own log. That ends its session in one round.
func (syncer *Syncer) headsFor(from peer.ID, req []byte) *reconcile.Index {
	heads := syncer.deps.Catalog.Heads
	if heads.Len() <= smallListing || !syncer.deps.Quotas.isFull() || !reconcile.CoversAll(req) {
		return heads
	}
	listings, ok := syncer.listings.Get(from)
	if !ok {
		// A peer compares twice after it connects, and takes a limited number of new logs each time.
		burst := 2 + heads.Len()/int(syncer.deps.Quotas.State.Config().PeerAuthors.Burst)
		listings = rate.NewLimiter(rate.Every(listingInterval), burst)
		syncer.listings.Set(from, listings)
	}
	if listings.Allow() {
		return heads
	}
	own := reconcile.NewIndex()
	if h, ok := heads.Get(syncer.deps.Me.ID); ok {
		_ = own.Set(h) // it was valid in heads
	}
	return own
}

func (syncer *Syncer) compareWithIndexNodes(ctx context.Context) {
	if !syncer.deps.Quotas.Partial() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fetchLogTimeout)
	defer cancel()
	for p := range syncer.indexNodes(ctx) {
		syncer.enqueue(syncJob{from: p})
	}
}
