package authorlog

import (
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Catalog is what this node knows of all authors' releases.
type Catalog struct {
	*Room

	// Shares are the images of other registries that somebody shares.
	Shares Shares

	log             *slog.Logger
	Heads           *reconcile.Index // of all logs here
	named           namedAuthors
	reindexLock     transfers.KeyedMutex // one change of what stands of a log at a time
	subscribers     []func([]*ledger.Entry) error
	lateSubscribers atomic.Pointer[[]func([]*ledger.Entry)]
	claims          atomic.Pointer[Claims]
	members         atomic.Pointer[MemberList]
	pass            indexPass
	audience        logAudience
}

// NewCatalog reads whom this node's user gave a name. The entries that the index lacks are
// for Compare and CatchUp.
func NewCatalog(r *Room, log *slog.Logger) (*Catalog, error) {
	x := &Catalog{Room: r, log: log, Heads: reconcile.NewIndex(), audience: logAudience{all: r.Me.Given}}
	x.Shares = Shares{x}
	return x, x.LoadAliases()
}

// OnEntries has others hear of the entries that the index has got, one after the other.
// It is called before any come.
func (c *Catalog) OnEntries(hear ...func([]*ledger.Entry) error) { c.subscribers = hear }

// Subscribe has one more hear of them, after all others. It may be called while entries come, by one at a time.
func (c *Catalog) Subscribe(hear func([]*ledger.Entry)) {
	all := []func([]*ledger.Entry){hear}
	if before := c.lateSubscribers.Load(); before != nil {
		all = slices.Concat(*before, all)
	}
	c.lateSubscribers.Store(&all)
}
