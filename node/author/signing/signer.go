package signing

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// Deps are the dependencies of [Signer].
type Deps struct {
	Me         *identity.Author
	Store      *store.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Clock      clock.Source
	Net        peers.Network
	Validator  *authorlog.Validator
	Catalog    *authorlog.Catalog
	Quotas     *authorlog.Quotas
	Reader     *authorlog.Reader
	CopyFinder *authorlog.CopyFinder
	Syncer     *authorlog.Syncer
	Witnesses  *authorlog.Witnesses
	Keeper     KeeperConfig
	KeeperNet  keeper.Network // used only if Net is online
	// Membership returns the membership statement that this author must append to its log before anything else, if one
	// is needed. It returns an error if the private network's other members would reject the log. The field is nil in
	// an open network.
	Membership func(context.Context) (ledger.Statement, error)
	FounderKey FounderKey // replaces a private network founder's key; nil in an open network
	// CheckSize returns an error if these statements would make the log too large. It is not asked about those that must
	// always fit, such as revocations. It may be nil.
	CheckSize func([]ledger.Statement) error
}

// Signer appends entries to this node's own log, and manages the author's keys.
type Signer struct {
	deps        Deps
	Restoration *Restoration
	log         *slog.Logger
	appendMu    iolock.Lock // serializes appends to this node's log
	identity    atomic.Pointer[currentIdentity]
	quickChecks quickChecks
	knownHead   knownHead
	lastCheck   fullCheck // guarded by appendMu
	// peerConflicts counts the answers to quick checks that showed a longer or different log.
	peerConflicts atomic.Uint64
	keeperContact atomic.Pointer[KeeperContact]
}

// New returns a Signer. From now on, the ledger calls [Signer.EnsureReady] whenever a program appends to the
// author's log directly.
func New(deps Deps, log *slog.Logger) *Signer {
	x := &Signer{deps: deps, log: log, knownHead: knownHead{bucket: deps.Store.Storage(), ledger: deps.Ledger}}
	x.Restoration = &Restoration{signer: x, copies: deps.CopyFinder, holders: map[peer.ID]bool{}, witnesses: map[string]bool{}}
	x.updateIdentity()
	x.keeperContact.Store(new(x.configuredKeeper()))
	if x.mayDeferLog() {
		deps.Syncer.Deferred.Begin(deps.Me.ID)
	}
	deps.Ledger.Guard(deps.Me.ID, x.EnsureReady)
	return x
}

// setKey replaces the signing key after a rotation. The caller holds appendMu.
func (signer *Signer) setKey(key ledger.Key) {
	signer.deps.Me.Key = key
}
