package services

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/query/views"
)

// buildViews builds the queries that combine several services.
func (s *Services) buildViews(cfg Config, deps Deps) error {
	search := imagesearch.Config{NoRemoteSearch: cfg.NoRemoteSearch, Offline: deps.Net == nil, FullIndex: cfg.FullIndex}
	s.Images = imagesearch.New(search, imagesearch.Deps{
		Ledger:      deps.Ledger,
		Index:       deps.Index,
		Validator:   s.Validator,
		Catalog:     s.Catalog,
		Quotas:      s.Quotas,
		Syncer:      s.Syncer,
		Inventory:   s.Inventory,
		LocalImages: s.LocalImages,
		Seeder:      s.Seeder,
		Fetcher:     s.Fetcher,
		Seeker:      deps.Seeker,
		Documents:   s.Documents,
		Approver:    s.Approver,
		Rater:       s.Rater,
		Remote:      s.IndexClient,
		Excerpts:    s.Excerpts,
		Recent:      s.RecentResults,
		Cache:       s.Cache,
		Signatures:  s.SignatureFinder,
		Contents:    s.ContentsReader,

		NamesPrivate: deps.NamesPrivate,
	})
	s.StatusReader = views.NewStatusReader(views.StatusReaderDeps{
		Me:          deps.Me,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Index:       deps.Index,
		Net:         deps.Net,
		Peers:       s.Peers,
		Transfers:   s.Transfers,
		Catalog:     s.Catalog,
		Quotas:      s.Quotas,
		Reader:      s.Reader,
		CopyFinder:  s.CopyFinder,
		Signer:      s.Signer,
		Inventory:   s.Inventory,
		LocalImages: s.LocalImages,
		Site:        s.Site,
		Tags:        s.Tags,
		Collector:   s.Collector,
		Copier:      s.Copier,
		Keeper:      cfg.JournalCopies.Keeper,
	})
	s.Roles = views.NewRoleReader(views.RoleReaderDeps{
		Pinner:    s.Pinner,
		Net:       deps.Net,
		OwnKeeper: s.Signer.Keeper,
		IsKeeper:  cfg.Keeper.State.IsKeeper,
		Refusals:  s.Keeper.Refusals,
		NameOf:    s.Catalog.NameOf,
		HasLog: func(author ledger.AuthorID) bool {
			_, err := deps.Ledger.Head(author)
			return err == nil
		},
	})
	s.Prover = views.NewProver(views.ProverDeps{
		Catalog:  s.Catalog,
		Reader:   s.Reader,
		Puller:   s.Puller,
		Approver: s.Approver,
	})
	return nil
}
