package services

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/query/imagediff"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// buildImageFeatures builds the services for lazy pulls, image comparison and notifications about local images, and
// the server for users who run no node.
func (s *Services) buildImageFeatures(f *Features, deps Deps, log *slog.Logger) (err error) {
	s.Starter, err = lazypull.New(f.LazyPull, lazypull.Deps{
		Store:        deps.Store.Storage(),
		Blobs:        deps.Blobs,
		Clock:        deps.Clock,
		Swarm:        f.LazySwarm,
		Pause:        deps.Pause,
		Peers:        s.Peers,
		ReadPriority: &s.Transfers.ReadPriority,
		BlobLock:     &s.Transfers.BlobLock,
		Catalog:      s.Catalog,
		Content:      s.Content,
		Gates:        s.Gates,
		Seeder:       s.Seeder,
		Indexer:      s.Tars,
		Documents:    s.Documents,
		Pulls:        s.Pulls,
		Approver:     s.Approver,
		Upstream:     s.Puller,
		Site:         s.Site,
		Key:          f.PeerKey,
		Previewed:    s.Fetcher.Previewed,
		OpenPrefill:  s.Transfers.OpenPrefill,
		Aliases:      deps.Store.NamesOf,
		IsThirdParty: s.Puller.IsThirdParty,
		Discard:      s.Collector.Discard,
		LoopFiles:    lazypull.LoopFiles,
	}, log)
	if err != nil {
		return err
	}
	s.Comparer = imagediff.New(imagediff.Deps{
		Storage:     deps.Store.Storage(),
		EngineNames: deps.EngineNames,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Net:         deps.Net,
		Catalog:     s.Catalog,
		Inventory:   s.Inventory,
		Syncer:      s.Syncer,
		Publisher:   s.Publisher,
		Pulled:      s.Pulled,
		Puller:      s.Puller,
		Approver:    s.Approver,
		Pulls:       s.Pulls,
	})
	s.News, err = news.New(f.News, f.NewsSources, news.Deps{
		Me:           deps.Me.ID,
		Store:        deps.Store.Storage(),
		Index:        deps.Index,
		Clock:        deps.Clock,
		Pause:        deps.Pause,
		Net:          deps.Net,
		Upstream:     s.Tags,
		Site:         s.Tags,
		Catalog:      s.Catalog,
		Names:        s.Catalog,
		Releases:     deps.Store,
		Shares:       s.Catalog.Shares,
		Inventory:    s.Inventory,
		Tags:         deps.Ledger.Tags,
		FrozenReason: s.Reader.FrozenReason,
		Standing:     s.Rater.Of,
		Fetched:      s.LocalImages.AllNames,
		Recent:       s.Transfers.PullList.Recent,
		IsRemoved:    s.LocalImages.IsRemoved,
		Aliases:      deps.Store.NamesOf,
		Pins:         s.newsPins,
		IsRegistry:   deps.IsRegistry,
	}, log)
	if err != nil || f.GuestsEnv == nil {
		return err
	}
	s.Guests, err = guests.New(f.Guests, *f.GuestsEnv, guests.Deps{
		Me:         deps.Me,
		Store:      deps.Store,
		Gate:       access.NewGate(deps.Blobs, s.Transfers.Origins.Lookup, s.Gates.Origins),
		CheckLater: deps.Blobs.CheckLater,
		Ledger:     deps.Ledger,
		Index:      deps.Index,
		Clock:      deps.Clock,
		Validator:  s.Validator,
		Blocks:     s.Validator.Blocks,
		Catalog:    s.Catalog,
		Inventory:  s.Inventory,
		Seeder:     s.Seeder,
		Documents:  s.Documents,
		Pulled:     s.Pulled,
		Puller:     s.Puller,
	}, log)
	return err
}

// newsPins returns the pinned images in the form that package news takes.
func (s *Services) newsPins() (pins []news.Pin) {
	for _, p := range s.PinState.Pins.List() {
		pins = append(pins, news.Pin{Author: p.Author, Name: p.Name, Digest: p.Digest, Infohash: p.Infohash})
	}
	return pins
}
