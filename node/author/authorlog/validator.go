package authorlog

import (
	"log/slog"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/hosts"
)

// ValidatorDeps are the dependencies of [Validator].
type ValidatorDeps struct {
	Me      *identity.Author
	Store   *store.Store
	Ledger  *ledger.Ledger
	Clock   clock.Source
	Hosts   *hosts.Service          // may be nil
	Keepers *registrykeeper.Keepers // may be nil
	// ParseTarget is [Catalog.ParseTarget]. If it is nil, no domain is an author's name.
	ParseTarget func(string) (Target, error)
}

// Validator decides whether a release is valid and not blocked, and caches its verdicts.
type Validator struct {
	deps ValidatorDeps
	log  *slog.Logger
	// Rule lists the witnesses whose cosignatures are stored, and says whether releases need them. The Ledger must be
	// configured with the same rule.
	Rule       policy.Rule
	Verdicts   *VerdictCache
	Blocks     *Blocks // the blocklist; nil blocks nothing
	rejected   *rejectedHeads
	newer      newerHeads
	incomplete *incompleteLogs
	notices    *notices.Store

	// The Syncer records here how its last requests for each log have ended.
	hostRequests, keeperRequests *lru.LRU[ledger.AuthorID, logRequest]
	linkRequests                 *lru.LRU[linkKey, error]
}

// NewValidator returns a Validator with the blocks saved in deps.Store.
func NewValidator(rule policy.Rule, deps ValidatorDeps, log *slog.Logger) (_ *Validator, err error) {
	v := &Validator{deps: deps, log: log, Rule: rule, Verdicts: NewVerdictCache()}
	v.newer.byAuthor = lru.New[ledger.AuthorID, newerHead](maxNewerHeads)
	v.hostRequests = lru.New[ledger.AuthorID, logRequest](maxRefreshStates)
	v.linkRequests = lru.New[linkKey, error](maxRefreshStates)
	v.keeperRequests = lru.New[ledger.AuthorID, logRequest](maxRefreshStates)
	if v.Blocks, err = openBlocks(deps.Store.Storage(), v.Invalidate, deps.ParseTarget); err != nil {
		return nil, err
	}
	if v.rejected, err = openRejectedHeads(deps.Store.Storage(), deps.Ledger); err != nil {
		return nil, err
	}
	if v.incomplete, err = openIncompleteLogs(deps.Store.Storage()); err != nil {
		return nil, err
	}
	return v, v.openNotices()
}
