package claims

import (
	"context"
	"log/slog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
)

// Deps are the dependencies of [Names].
type Deps struct {
	Me       *identity.Author
	Store    *store.Store
	Ledger   *ledger.Ledger
	Clock    clock.Source
	Net      peers.Network // nil offline
	Resolver *Resolver
	Catalog  *authorlog.Catalog
	Syncer   *authorlog.Syncer
	Signer   *authorlog.Signer
}

// Names handles the user's requests about claimed names. It signs the user's own claims and looks up other names on
// demand, fetching the claimant's log if necessary.
type Names struct {
	deps Deps
	log  *slog.Logger
}

// New returns a Names whose state is in deps.Resolver.
func New(deps Deps, log *slog.Logger) *Names {
	return &Names{deps: deps, log: log.With("component", "claims")}
}

// Run calls [Resolver.Run].
func (n *Names) Run(ctx context.Context) { n.deps.Resolver.Run(ctx) }

// Results calls [Resolver.Results].
func (n *Names) Results() map[string]uint64 { return n.deps.Resolver.Results() }

// Changed calls [Resolver.Changed].
func (n *Names) Changed() []ChangedName { return n.deps.Resolver.Changed() }

// CheckSoon calls [Resolver.CheckSoon].
func (n *Names) CheckSoon(author ledger.AuthorID) { n.deps.Resolver.CheckSoon(author) }

// HasNoRegistry calls [Resolver.HasNoRegistry].
func (n *Names) HasNoRegistry(domain string) bool { return n.deps.Resolver.HasNoRegistry(domain) }

// SetOwner calls [Resolver.SetOwner].
func (n *Names) SetOwner(name string, author ledger.AuthorID) { n.deps.Resolver.SetOwner(name, author) }

// Forget calls [Resolver.Forget].
func (n *Names) Forget(name string) bool { return n.deps.Resolver.Forget(name) }
