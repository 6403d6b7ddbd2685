package claims

import (
	"context"
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Deps are the dependencies of [Names].
type Deps struct {
	Me       *identity.Author
	Store    *store.Store
	Ledger   *ledger.Ledger
	Clock    clock.Source
	Net      peers.Network
	Resolver *Resolver
	Catalog  *authorlog.Catalog
	Quotas   *authorlog.Quotas
	Syncer   *authorlog.Syncer
	Signer   *signing.Signer
	Keepers  *registrykeeper.Keepers // may be nil
}

// Names handles the user's requests about claimed names. It signs the user's own claims and looks up other names on
// demand, fetching the claimant's log if necessary.
type Names struct {
	deps Deps
	log  *slog.Logger

	contacts     *transfers.Tasks[time.Time]     // the running first contacts, with their starts
	nextContacts *lru.LRU[contactKey, time.Time] // when each host that is a registry may be asked again
}

// New returns a Names whose state is in deps.Resolver.
func New(deps Deps, log *slog.Logger) *Names {
	return &Names{
		deps:         deps,
		log:          log.With("component", "claims"),
		contacts:     transfers.NewTasks[time.Time](maxContacts, contactTimeout),
		nextContacts: lru.New[contactKey, time.Time](maxNegativeEntries),
	}
}

// Run verifies claimed names in the background until ctx is done. See [Resolver.Run].
func (n *Names) Run(ctx context.Context) {
	defer n.contacts.StopAll()
	n.deps.Resolver.Run(ctx)
}

// Results returns the number of name ownership checks by outcome. See [Resolver.Results].
func (n *Names) Results() map[string]uint64 { return n.deps.Resolver.Results() }

// Changed lists the claimed names whose owner has changed. See [Resolver.Changed].
func (n *Names) Changed() []api.ChangedName { return n.deps.Resolver.Changed() }

// CheckSoon schedules an immediate check of the names that author claims, unless they have been checked before.
func (n *Names) CheckSoon(author ledger.AuthorID) { n.deps.Resolver.CheckSoon(author) }

// HasNoRegistry reports whether domain is known to mean no container registry.
func (n *Names) HasNoRegistry(domain string) bool { return n.deps.Resolver.HasNoRegistry(domain) }

// SetOwner records which author the user accepts as the owner of name. See [Resolver.SetOwner].
func (n *Names) SetOwner(name string, author ledger.AuthorID) { n.deps.Resolver.SetOwner(name, author) }

// Forget clears the recorded owner of a name, and reports whether it did. See [Resolver.Forget].
func (n *Names) Forget(ctx context.Context, name string) bool {
	return n.deps.Resolver.Forget(ctx, name)
}
