package network

import (
	"context"
	"fmt"
	"math"
	"path/filepath"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// buildTransport builds the services that talk to peers and track downloads.
func (n *Network) buildTransport() (err error) {
	n.Peers = peers.New(peers.Deps{
		Reputation: n.reputation,
		Clock:      n.Clock,
		Net:        n.remote.Net,
		MayAsk:     n.remote.MayAsk,
	}, n.serviceLog)
	n.Transfers, err = transfers.New(n.cfg.Pull, transfers.Deps{
		Store:           n.Store,
		Blobs:           n.Blobs,
		Clock:           n.Clock,
		IsPrivate:       n.MemberList != nil,
		OriginLog:       filepath.Join(n.cfg.DBDir(), "unsynced-origins"),
		ReadsContainerd: n.cfg.Storage.ContainerdContent != "",
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.onClose(func() error {
		n.Transfers.SyncCache()
		return nil
	})
	return nil
}

// buildCatalog builds the services that verify and read the stored logs.
func (n *Network) buildCatalog() (err error) {
	var memberList authorlog.MemberList
	if n.MemberList != nil {
		memberList = n.MemberList
	}
	rule, err := n.cfg.WitnessRule()
	if err != nil {
		return fmt.Errorf("reading the witness policy: %w", err)
	}
	n.Ledger.Require(rule)
	if n.MemberList != nil && n.online {
		n.warnOfWitnesses(rule)
	}
	n.Validator, err = authorlog.NewValidator(rule, authorlog.ValidatorDeps{
		Me:          n.Me,
		Store:       n.Store,
		Ledger:      n.Ledger,
		Clock:       n.Clock,
		Hosts:       n.Hosts,
		Keepers:     n.Keepers,
		ParseTarget: func(name string) (authorlog.Target, error) { return n.Catalog.ParseTarget(name) },
	}, n.serviceLog)
	if err != nil {
		return err
	}
	if n.MemberList != nil {
		n.MemberList.Reload() // the validator has opened the notices, which may remove members
	}
	dates, err := timestamps.DatesConfig(n.cfg.Dates, n.Ledger, n.Me.ID)
	if err != nil {
		return err
	}
	n.Dates = authorlog.NewDates(dates, authorlog.DatesDeps{
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		Clock:     n.Clock,
		Validator: n.Validator,
	}, n.serviceLog)
	n.Catalog, err = authorlog.NewCatalog(authorlog.CatalogDeps{
		Me:         n.Me,
		Store:      n.Store,
		Blobs:      n.Blobs,
		Ledger:     n.Ledger,
		Index:      n.Index,
		Clock:      n.Clock,
		Validator:  n.Validator,
		Dates:      n.Dates,
		Claims:     n.NameResolver,
		Members:    memberList,
		IsRegistry: n.process.IsRegistry,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	if n.cfg.FullIndex { // it answers no peer's search while its index is behind
		n.Catalog.SetBacklogThreshold(math.MaxUint64)
	}
	budget, err := n.logBudget()
	if err != nil {
		return fmt.Errorf("reading the log budget: %w", err)
	}
	n.Quotas, err = authorlog.NewQuotas(n.cfg.Quota, budget, authorlog.QuotasDeps{
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		Index:     n.Index,
		Clock:     n.Clock,
		Validator: n.Validator,
		Catalog:   n.Catalog,
		Needed:    n.neededAuthors,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.Reader = authorlog.NewReader(authorlog.ReaderDeps{
		Me:      n.Me,
		Store:   n.Store,
		Ledger:  n.Ledger,
		Dates:   n.Dates,
		Catalog: n.Catalog,
		Quotas:  n.Quotas,
	}, n.serviceLog)
	return nil
}

// buildReplication builds the services that exchange logs with peers and append to this node's log.
func (n *Network) buildReplication() (err error) {
	n.Forks = authorlog.NewForks(authorlog.ForksDeps{
		Store:      n.Store,
		Ledger:     n.Ledger,
		Reputation: n.reputation,
		Net:        n.remote.Net,
		Peers:      n.Peers,
		Validator:  n.Validator,
		Catalog:    n.Catalog,
		Quotas:     n.Quotas,
	}, n.serviceLog)
	ownKeeper := n.keeperConfig()
	n.CopyFinder = authorlog.NewCopyFinder(authorlog.CopyFinderDeps{
		Me:        n.Me,
		Net:       n.remote.Net,
		Copies:    n.remote.Copies,
		HasKeeper: ownKeeper.Address != "" && ownKeeper.Address != keeper.NoKeeper,
	}, n.serviceLog)
	n.Syncer = authorlog.NewSyncer(authorlog.SyncerDeps{
		Me:         n.Me,
		Store:      n.Store,
		Ledger:     n.Ledger,
		Reputation: n.reputation,
		Net:        n.remote.Net,
		Peers:      n.Peers,
		Hosts:      n.Hosts,
		Keepers:    n.Keepers,
		Transfers:  n.Transfers,
		Validator:  n.Validator,
		Catalog:    n.Catalog,
		Quotas:     n.Quotas,
		Forks:      n.Forks,
		CopyFinder: n.CopyFinder,
		Router:     n.remote.Router,
		Reannounce: n.cfg.Reannounce,

		Publishers:   n.publishers,
		NamesPrivate: n.namesPrivate,
	}, n.serviceLog)
	n.Witnesses, err = authorlog.NewWitnesses(authorlog.WitnessesDeps{
		Sockets:   n.cfg.Sockets,
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		Peers:     n.Peers,
		Clock:     n.Clock,
		Net:       n.remote.Net,
		Witness:   n.Witness,
		Validator: n.Validator,
		Catalog:   n.Catalog,
		Forks:     n.Forks,
		Syncer:    n.Syncer,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.Signer = signing.New(signing.Deps{
		Me:         n.Me,
		Store:      n.Store,
		Ledger:     n.Ledger,
		Reputation: n.reputation,
		Clock:      n.Clock,
		Net:        n.remote.Net,
		Validator:  n.Validator,
		Catalog:    n.Catalog,
		Quotas:     n.Quotas,
		Reader:     n.Reader,
		CopyFinder: n.CopyFinder,
		Syncer:     n.Syncer,
		Witnesses:  n.Witnesses,
		Keeper:     ownKeeper,
		KeeperNet:  n.remote.KeeperNet,
		Membership: n.membershipCheck(),
		FounderKey: n.founderKey(),
		CheckSize:  n.checkLogSize,
	}, n.serviceLog)
	copies := journalcopies.Config{
		Keeper: n.journalCopies,
		Of:     n.cfg.JournalCopiesOf,
		To:     n.cfg.JournalCopy,
		Sealer: func() journalcopies.Sealer { return n.Sealer }, // it is built later
		Seals:  len(n.cfg.JournalTrustees) > 0,
	}
	n.Copier = journalcopies.New(copies, journalcopies.Deps{
		Me:      n.Me,
		Ledger:  n.Ledger,
		Clock:   n.Clock,
		Net:     n.remote.Net,
		Catalog: n.Catalog,
		Syncer:  n.Syncer,
	}, n.serviceLog)
	return nil
}

// buildMembers builds the service that manages a private network, if this is one.
func (n *Network) buildMembers() error {
	if n.MemberList == nil {
		return nil
	}
	n.MemberList.Subscribe(n.Syncer.OnMembersChanged)
	n.Members = members.NewService(n.MemberList, members.ServiceDeps{
		Host:      n.remote.MemberHost,
		Signer:    n.Signer,
		NameOf:    n.Catalog.NameOf,
		Addresses: n.inviteAddresses,
		HasImage:  n.Inventory.HasComplete,
	})
	return nil
}

// founderKey returns the private network's member list as an signing.FounderKey. In an open network, which has no
// member list, it returns a nil interface.
func (n *Network) founderKey() signing.FounderKey {
	if n.MemberList == nil {
		return nil
	}
	return n.MemberList
}

// membershipCheck returns the function that the log signer calls to check this node's membership in a private network. It
// returns nil in an open network.
func (n *Network) membershipCheck() func(context.Context) (ledger.Statement, error) {
	if n.MemberList == nil {
		return nil
	}
	return func(ctx context.Context) (ledger.Statement, error) {
		return n.MemberList.Membership(ctx, n.remote.MemberHost)
	}
}
