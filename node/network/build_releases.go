package network

import (
	"context"
	"path/filepath"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/registryplan"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/serve/imageio"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// buildImages builds the services that seed, fetch and publish signed images.
func (n *Network) buildImages() (err error) {
	if err := n.buildSeeding(); err != nil {
		return err
	}
	patches := patchcache.New(filepath.Join(n.cacheDir(), "patches"), n.Layers)
	n.PatchMaker = patchcache.NewMaker(patches, n.Blobs, n.opts.Patches, n.serviceLog)
	n.Updater = delta.NewUpdater(n.cacheDir(), delta.UpdaterDeps{
		OpenStream:  n.remote.OpenStream,
		Store:       n.Store,
		Blobs:       n.Blobs,
		Layers:      n.Layers,
		Patches:     patches,
		Maker:       n.PatchMaker,
		Restorer:    patchcache.NewRestorer(patches, n.Blobs, n.opts.Patches),
		Ledger:      n.Ledger,
		Reputation:  n.reputation,
		Net:         n.remote.Net,
		Pause:       n.remote.Pause,
		Inventory:   n.Inventory,
		Gates:       n.Gates,
		LocalImages: n.LocalImages,
		TagsIn: func(ctx context.Context, author ledger.AuthorID, repo string) (map[metainfo.Infohash][]string, bool) {
			return n.Pinner.TagsIn(ctx, author, repo) // the pinner is built later
		},
	}, n.serviceLog)
	n.Documents = documents.NewService(documents.Deps{
		Me:        n.Me,
		Store:     n.Store,
		Blobs:     n.Blobs,
		Net:       n.remote.Net,
		Pause:     n.remote.Pause,
		Peers:     n.Peers,
		Keepers:   n.Keepers,
		Validator: n.Validator,
		Catalog:   n.Catalog,
		Inventory: n.Inventory,
		Content:   n.Content,
		Gates:     n.Gates,
	}, n.serviceLog)
	n.PinState, err = retention.OpenPinState(n.cfg.Storage, n.Store.Storage())
	if err != nil {
		return err
	}
	n.Fetcher = fetch.NewFetcher(fetch.FetcherDeps{
		Hosts:       n.Hosts,
		Keepers:     n.Keepers,
		Me:          n.Me,
		Store:       n.Store,
		Blobs:       n.Blobs,
		Ledger:      n.Ledger,
		Reputation:  n.reputation,
		Net:         n.remote.Net,
		Swarm:       n.remote.Swarm,
		Seeker:      n.remote.Seeker,
		Pause:       n.remote.Pause,
		Engine:      imageio.Engine{},
		Exporters:   imageio.Exporters(),
		Peers:       n.Peers,
		Transfers:   n.Transfers,
		Validator:   n.Validator,
		Blocks:      n.Validator.Blocks,
		Catalog:     n.Catalog,
		Quotas:      n.Quotas,
		Forks:       n.Forks,
		Syncer:      n.Syncer,
		Remote:      n.IndexClient,
		Witnesses:   n.Witnesses,
		Inventory:   n.Inventory,
		Content:     n.Content,
		Gates:       n.Gates,
		LocalImages: n.LocalImages,
		Tars:        n.Tars,
		Seeder:      n.Seeder,
		Updater:     n.Updater,
		Documents:   n.Documents,

		PinnedAs:      n.PinState.ReleasesPinnedAs,
		AwaitDownload: n.remote.AwaitDownload,
		LayerOpener:   n.remote.LayerOpener,
	}, n.serviceLog)
	n.ContentsReader = fetch.NewContentsReader(fetch.ContentsReaderDeps{
		Blobs:   n.Blobs,
		Ledger:  n.Ledger,
		Net:     n.remote.Net,
		Peers:   n.Peers,
		Catalog: n.Catalog,
		Syncer:  n.Syncer,
		Content: n.Content,
		Gates:   n.Gates,
		Fetcher: n.Fetcher,
		Seeder:  n.Seeder,
		Keepers: n.Keepers,
	}, n.serviceLog)
	n.Stages = registryplan.NewStages()
	n.Publisher = publish.NewPublisher(publish.PublisherDeps{
		Me:          n.Me,
		Store:       n.Store,
		Blobs:       n.Blobs,
		Ledger:      n.Ledger,
		Clock:       n.Clock,
		Pushed:      n.pushed,
		Gateway:     n.cfg.Gateway(),
		Importers:   imageio.Importers(n.Blobs, n.Upstream, n.newImportStore),
		Registries:  func() publish.TagResolver { return n.Puller },
		Unclaimed:   n.mustKeep,
		Blocks:      n.Validator.Blocks,
		Catalog:     n.Catalog,
		Signer:      n.Signer,
		Inventory:   n.Inventory,
		Content:     n.Content,
		Gates:       n.Gates,
		LocalImages: n.LocalImages,
		Tars:        n.Tars,
		Seeder:      n.Seeder,
		HoldPatches: n.opts.Patches.Hold,
		Updater:     n.Updater,
		Documents:   n.Documents,
		Fetcher:     n.Fetcher,
		Net:         n.remote.Net,
		Stage:       n.stage,
		OnKept:      func(ih metainfo.Infohash) { n.Pinner.RecordCopy(ih) },
	}, n.serviceLog)
	return nil
}

// recordUpload logs a read of blob d by a peer, or by somebody without a node if to is "".
func (n *Network) recordUpload(to peer.ID, d digest.Digest) {
	n.Updater.NoteReader()
	if to != "" && (n.Catalog.IsPrivate() || n.Site.IsNeighbour(to)) {
		n.Transfers.Reads.Record(d)
	} else {
		n.Transfers.Reads.RecordStranger(d)
	}
}

func (n *Network) newImportStore(lease *blobs.Lease) *seed.ImportStore {
	return seed.NewImportStore(n.Blobs, n.Gates, n.Tars, lease)
}
