package services

import (
	"context"
	"math"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// buildTransport builds the services that talk to peers and track downloads.
func (s *Services) buildTransport(cfg Config, deps Deps) (err error) {
	s.Peers = peers.New(peers.Deps{
		Reputation: deps.Reputation,
		Clock:      deps.Clock,
		Net:        deps.Net,
	}, s.Log)
	s.Transfers, err = transfers.New(cfg.Pull, transfers.Deps{
		Store:           deps.Store,
		Blobs:           deps.Blobs,
		Clock:           deps.Clock,
		IsPrivate:       deps.Members != nil,
		OriginLog:       cfg.OriginLog,
		ReadsContainerd: cfg.Storage.ContainerdContent != "",
	}, s.Log)
	return err
}

// buildCatalog builds the services that verify and read the stored logs.
func (s *Services) buildCatalog(cfg Config, deps Deps) (err error) {
	var memberList authorlog.MemberList
	if deps.Members != nil {
		memberList = deps.Members
	}
	s.Validator, err = authorlog.NewValidator(cfg.WitnessRule, authorlog.ValidatorDeps{
		Me:     deps.Me,
		Store:  deps.Store,
		Ledger: deps.Ledger,
		Clock:  deps.Clock,
	}, s.Log)
	if err != nil {
		return err
	}
	if deps.Members != nil {
		deps.Members.Reload() // the validator has opened the notices, which may remove members
	}
	s.Dates = authorlog.NewDates(cfg.Dates, authorlog.DatesDeps{
		Me:        deps.Me,
		Store:     deps.Store,
		Ledger:    deps.Ledger,
		Clock:     deps.Clock,
		Validator: s.Validator,
	}, s.Log)
	var claims authorlog.Claims
	if s.NameResolver != nil {
		claims = s.NameResolver
	}
	s.Catalog, err = authorlog.NewCatalog(authorlog.CatalogDeps{
		Me:         deps.Me,
		Store:      deps.Store,
		Blobs:      deps.Blobs,
		Ledger:     deps.Ledger,
		Index:      deps.Index,
		Clock:      deps.Clock,
		Validator:  s.Validator,
		Dates:      s.Dates,
		Claims:     claims,
		Members:    memberList,
		IsRegistry: deps.IsRegistry,
	}, s.Log)
	if err != nil {
		return err
	}
	if cfg.FullIndex { // it answers no peer's search while its index is behind
		s.Catalog.SetBacklogThreshold(math.MaxUint64)
	}
	s.Quotas, err = authorlog.NewQuotas(cfg.Quota, cfg.LogBudget, authorlog.QuotasDeps{
		Me:        deps.Me,
		Store:     deps.Store,
		Ledger:    deps.Ledger,
		Index:     deps.Index,
		Clock:     deps.Clock,
		Validator: s.Validator,
		Catalog:   s.Catalog,
		Needed:    s.neededAuthors,
	}, s.Log)
	if err != nil {
		return err
	}
	s.Reader = authorlog.NewReader(authorlog.ReaderDeps{
		Me:      deps.Me,
		Store:   deps.Store,
		Ledger:  deps.Ledger,
		Dates:   s.Dates,
		Catalog: s.Catalog,
		Quotas:  s.Quotas,
	}, s.Log)
	return nil
}

// buildReplication builds the services that exchange logs with peers and append to this node's log.
func (s *Services) buildReplication(cfg Config, deps Deps) (err error) {
	s.Forks = authorlog.NewForks(authorlog.ForksDeps{
		Store:      deps.Store,
		Ledger:     deps.Ledger,
		Reputation: deps.Reputation,
		Net:        deps.Net,
		Peers:      s.Peers,
		Validator:  s.Validator,
		Catalog:    s.Catalog,
		Quotas:     s.Quotas,
	}, s.Log)
	s.CopyFinder = authorlog.NewCopyFinder(authorlog.CopyFinderDeps{
		Me:        deps.Me,
		Net:       deps.Net,
		Copies:    deps.Copies,
		HasKeeper: cfg.Keeper.Address != "" && cfg.Keeper.Address != keeper.NoKeeper,
	}, s.Log)
	s.Syncer = authorlog.NewSyncer(authorlog.SyncerDeps{
		Me:         deps.Me,
		Store:      deps.Store,
		Ledger:     deps.Ledger,
		Reputation: deps.Reputation,
		Net:        deps.Net,
		Peers:      s.Peers,
		Transfers:  s.Transfers,
		Validator:  s.Validator,
		Catalog:    s.Catalog,
		Quotas:     s.Quotas,
		Forks:      s.Forks,
		CopyFinder: s.CopyFinder,
		Router:     deps.Router,
		Reannounce: deps.Reannounce,

		Publishers:   s.publishers,
		NamesPrivate: deps.NamesPrivate,
	}, s.Log)
	s.Witnesses, err = authorlog.NewWitnesses(authorlog.WitnessesDeps{
		Sockets:   deps.Sockets,
		Me:        deps.Me,
		Store:     deps.Store,
		Ledger:    deps.Ledger,
		Peers:     s.Peers,
		Clock:     deps.Clock,
		Net:       deps.Net,
		Witness:   deps.Witness,
		Validator: s.Validator,
		Catalog:   s.Catalog,
		Forks:     s.Forks,
		Syncer:    s.Syncer,
	}, s.Log)
	if err != nil {
		return err
	}
	s.Signer = signing.New(signing.Deps{
		Me:         deps.Me,
		Store:      deps.Store,
		Ledger:     deps.Ledger,
		Reputation: deps.Reputation,
		Clock:      deps.Clock,
		Net:        deps.Net,
		Validator:  s.Validator,
		Catalog:    s.Catalog,
		Quotas:     s.Quotas,
		Reader:     s.Reader,
		CopyFinder: s.CopyFinder,
		Syncer:     s.Syncer,
		Witnesses:  s.Witnesses,
		Keeper:     cfg.Keeper,
		KeeperNet:  deps.KeeperNet,
		Membership: membership(deps),
		FounderKey: founderKey(deps),
	}, s.Log)
	s.Copier = journalcopies.New(cfg.JournalCopies, journalcopies.Deps{
		Me:      deps.Me,
		Ledger:  deps.Ledger,
		Clock:   deps.Clock,
		Net:     deps.Net,
		Catalog: s.Catalog,
		Syncer:  s.Syncer,
	}, s.Log)
	return nil
}

// buildMembers builds the service that manages a private network, if this is one.
func (s *Services) buildMembers(_ Config, deps Deps) error {
	if deps.Members == nil {
		return nil
	}
	deps.Members.Subscribe(s.Syncer.OnMembersChanged)
	s.Members = members.NewService(deps.Members, members.ServiceDeps{
		Host:      deps.MemberHost,
		Signer:    s.Signer,
		NameOf:    s.Catalog.NameOf,
		Addresses: deps.InviteAddresses,
		HasImage:  s.Inventory.HasComplete,
	})
	return nil
}

// founderKey returns the private network's member list as an signing.FounderKey. In an open network, which has no
// member list, it returns a nil interface.
func founderKey(deps Deps) signing.FounderKey {
	if deps.Members == nil {
		return nil
	}
	return deps.Members
}

// membership returns the function that the log signer calls to check this node's membership in a private network. It
// returns nil in an open network.
func membership(deps Deps) func(context.Context) (ledger.Statement, error) {
	if deps.Members == nil {
		return nil
	}
	return func(ctx context.Context) (ledger.Statement, error) {
		return deps.Members.Membership(ctx, deps.MemberHost)
	}
}
