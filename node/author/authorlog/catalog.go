package authorlog

import (
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/author/descriptions"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// CatalogDeps are the dependencies of [Catalog].
type CatalogDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Blobs     *blobs.Store
	Ledger    *ledger.Ledger
	Index     *index.Index
	Clock     clock.Source
	Validator *Validator
	Dates     *Dates
	// Claims resolves the domains and accounts that authors claim as their names. It is nil if such names are not
	// used.
	Claims Claims
	// Members lists the authors who belong to a private network. It is nil if the network is open to everyone.
	Members MemberList
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
}

// Catalog resolves names to releases, keeps the search index up to date, and notifies subscribers of new log entries.
type Catalog struct {
	deps CatalogDeps
	// Shares looks up the upstream images that authors share.
	Shares Shares
	// Descriptions finds what releases inherit from their repositories.
	Descriptions *descriptions.Finder

	log             *slog.Logger
	Heads           *reconcile.Index // heads of the local logs, as advertised to peers
	named           namedAuthors
	reindexLock     transfers.KeyedMutex // one lock per author, held while that author's log is reindexed
	subscribers     []func([]*ledger.Entry) error
	lateSubscribers atomic.Pointer[[]func([]*ledger.Entry)]
	pass            indexPass
	backlog         *searchBacklog
	audience        logAudience
}

// NewCatalog returns a Catalog with the user's aliases loaded. Call ComputeLag and CatchUp to index missing entries.
func NewCatalog(deps CatalogDeps, log *slog.Logger) (*Catalog, error) {
	x := &Catalog{
		deps:     deps,
		log:      log,
		Heads:    reconcile.NewIndex(),
		backlog:  newSearchBacklog(),
		audience: logAudience{all: deps.Me.Given},
	}
	x.Shares, x.Descriptions = Shares{x}, descriptions.NewFinder(deps.Ledger)
	x.Subscribe(deps.Dates.onEntries)
	return x, x.LoadAliases()
}

// OnEntries sets the callbacks that are called, in order, with newly indexed entries. Call it before indexing starts.
func (c *Catalog) OnEntries(callback ...func([]*ledger.Entry) error) { c.subscribers = callback }

// Subscribe adds a callback for newly indexed entries, which runs after the existing ones. It may be called during
// indexing, but not concurrently with itself.
func (c *Catalog) Subscribe(callback func([]*ledger.Entry)) {
	all := []func([]*ledger.Entry){callback}
	if before := c.lateSubscribers.Load(); before != nil {
		all = slices.Concat(*before, all)
	}
	c.lateSubscribers.Store(&all)
}

// TrustedAuthors returns this node's author and those that the user has named or trusts, in no particular order.
func (c *Catalog) TrustedAuthors() []ledger.AuthorID {
	return slices.Collect(maps.Keys(c.Shares.trusted()))
}

// IsTrusted reports whether author is among [Catalog.TrustedAuthors].
func (c *Catalog) IsTrusted(author ledger.AuthorID) bool { return c.Shares.trusted()[author] }
