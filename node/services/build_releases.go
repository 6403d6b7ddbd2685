package services

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// buildImages builds the services that seed, fetch and publish signed images.
func (s *Services) buildImages(cfg Config, deps Deps) (err error) {
	if err := s.buildSeeding(cfg, deps); err != nil {
		return err
	}
	s.Updater = delta.NewUpdater(cfg.CacheDir, delta.UpdaterDeps{
		OpenStream:  deps.OpenStream,
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Reputation:  deps.Reputation,
		Net:         deps.Net,
		Pause:       deps.Pause,
		Inventory:   s.Inventory,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
		TagsIn: func(ctx context.Context, author ledger.AuthorID, repo string) (map[metainfo.Infohash][]string, bool) {
			return s.Pinner.TagsIn(ctx, author, repo) // the pinner is built later
		},
	}, s.Log)
	s.Documents = documents.NewService(documents.Deps{
		Me:        deps.Me,
		Store:     deps.Store,
		Blobs:     deps.Blobs,
		Net:       deps.Net,
		Pause:     deps.Pause,
		Peers:     s.Peers,
		Validator: s.Validator,
		Catalog:   s.Catalog,
		Inventory: s.Inventory,
		Content:   s.Content,
		Gates:     s.Gates,
	}, s.Log)
	s.Fetcher = fetch.NewFetcher(fetch.FetcherDeps{
		Me:          deps.Me,
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Reputation:  deps.Reputation,
		Net:         deps.Net,
		Swarm:       deps.Swarm,
		Seeker:      deps.Seeker,
		Pause:       deps.Pause,
		Engine:      deps.Engine,
		Exporters:   deps.Exporters,
		Peers:       s.Peers,
		Transfers:   s.Transfers,
		Validator:   s.Validator,
		Blocks:      s.Validator.Blocks,
		Catalog:     s.Catalog,
		Quotas:      s.Quotas,
		Forks:       s.Forks,
		Syncer:      s.Syncer,
		Remote:      s.IndexClient,
		Witnesses:   s.Witnesses,
		Inventory:   s.Inventory,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
		Tars:        s.Tars,
		Seeder:      s.Seeder,
		Updater:     s.Updater,
		Documents:   s.Documents,

		LayerOpener: deps.LayerOpener,
	}, s.Log)
	s.ContentsReader = fetch.NewContentsReader(fetch.ContentsReaderDeps{
		Blobs:   deps.Blobs,
		Ledger:  deps.Ledger,
		Net:     deps.Net,
		Peers:   s.Peers,
		Catalog: s.Catalog,
		Syncer:  s.Syncer,
		Content: s.Content,
		Gates:   s.Gates,
		Fetcher: s.Fetcher,
	}, s.Log)
	s.Publisher = publish.NewPublisher(publish.PublisherDeps{
		Me:          deps.Me,
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Clock:       deps.Clock,
		Pushed:      deps.Pushed,
		Gateway:     s.Config.Gateway,
		Importers:   deps.Importers,
		Registries:  func() publish.TagResolver { return s.Puller },
		Unclaimed:   deps.MustKeep,
		Blocks:      s.Validator.Blocks,
		Catalog:     s.Catalog,
		Signer:      s.Signer,
		Inventory:   s.Inventory,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
		Tars:        s.Tars,
		Seeder:      s.Seeder,
		Updater:     s.Updater,
		Documents:   s.Documents,
		Fetcher:     s.Fetcher,
		Net:         deps.Net,
		OnKept:      func(ih metainfo.Infohash) { s.Pinner.RecordCopy(ih) },
	}, s.Log)
	return nil
}

// recordUpload logs a read of blob d by a peer, or by somebody without a node if to is "".
func (s *Services) recordUpload(to peer.ID, d digest.Digest) {
	if to != "" && (s.Catalog.IsPrivate() || s.Site.IsNeighbour(to)) {
		s.Transfers.Reads.Record(d)
	} else {
		s.Transfers.Reads.RecordStranger(d)
	}
}
