package network

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/query/supplychain"
	"github.com/dockchains/dockchain/node/query/views"
)

// buildViews builds the queries that combine several services.
func (n *Network) buildViews() error {
	search := imagesearch.Config{NoRemoteSearch: n.cfg.NoRemoteSearch, Offline: !n.online, FullIndex: n.cfg.FullIndex}
	n.Images = imagesearch.New(search, imagesearch.Deps{
		Ledger:      n.Ledger,
		Index:       n.Index,
		Validator:   n.Validator,
		Catalog:     n.Catalog,
		Quotas:      n.Quotas,
		Syncer:      n.Syncer,
		Inventory:   n.Inventory,
		LocalImages: n.LocalImages,
		Seeder:      n.Seeder,
		Fetcher:     n.Fetcher,
		Seeker:      n.remote.Seeker,
		Documents:   n.Documents,
		Approver:    n.Approver,
		Rater:       n.Rater,
		Remote:      n.IndexClient,
		Excerpts:    n.Excerpts,
		Recent:      n.RecentResults,
		Cache:       n.Cache,
		Signatures:  n.SignatureFinder,
		Contents:    n.ContentsReader,
		Lister:      supplychain.NewLister(),
		LogReader:   supplychain.LogReader{Store: n.Store, Ledger: n.Ledger, Blocks: n.Validator.Blocks},

		NamesPrivate: n.namesPrivate,
	})
	n.StatusReader = views.NewStatusReader(views.StatusReaderDeps{
		Me:          n.Me,
		Blobs:       n.Blobs,
		Ledger:      n.Ledger,
		Index:       n.Index,
		Net:         n.remote.Net,
		Peers:       n.Peers,
		Transfers:   n.Transfers,
		Catalog:     n.Catalog,
		Quotas:      n.Quotas,
		Reader:      n.Reader,
		CopyFinder:  n.CopyFinder,
		Signer:      n.Signer,
		Inventory:   n.Inventory,
		LocalImages: n.LocalImages,
		Site:        n.Site,
		Tags:        n.Tags,
		Collector:   n.Collector,
		Copier:      n.Copier,
		Keeper:      n.journalCopies,
	})
	n.Roles = views.NewRoleReader(views.RoleReaderDeps{
		Pinner:      n.Pinner,
		Net:         n.remote.Net,
		OwnKeeper:   n.Signer.Keeper,
		OwnRegistry: func() string { return n.keeperInLinks(n.Me.ID) },
		IsKeeper:    n.keeperState().IsKeeper,
		Refusals:    n.Keeper.Refusals,
		NameOf:      n.Catalog.NameOf,
		HasLog: func(author ledger.AuthorID) bool {
			_, err := n.Ledger.Head(author)
			return err == nil
		},
	})
	n.Prover = views.NewProver(views.ProverDeps{
		Catalog:  n.Catalog,
		Reader:   n.Reader,
		Puller:   n.Puller,
		Approver: n.Approver,
	})
	return nil
}
