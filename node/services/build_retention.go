package services

import (
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/upkeep/donation"
	"github.com/dockchains/dockchain/node/upkeep/preheat"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// buildRetention builds the services that decide which images stay on the disk.
func (s *Services) buildRetention(cfg Config, deps Deps) (err error) {
	s.Loads, err = retention.NewLoads(retention.LoadsDeps{
		Records:        deps.Store.Storage(),
		Blobs:          deps.Blobs,
		Clock:          deps.Clock,
		Net:            deps.Net,
		Clients:        s.Transfers.PullList,
		Catalog:        s.Catalog,
		Content:        s.Content,
		Approver:       s.Approver,
		PinState:       s.PinState,
		IsRegistry:     deps.IsRegistry,
		RegistryPrefix: deps.RegistryPrefix,
	}, s.Log)
	if err != nil {
		return err
	}
	pinnerDeps := retention.PinnerDeps{
		Me:          deps.Me.ID,
		Store:       deps.Store,
		Records:     deps.Store.Storage(),
		Upstream:    deps.Store.Upstream(),
		Blobs:       deps.Blobs,
		Layers:      s.Layers,
		Ledger:      deps.Ledger,
		Reputation:  deps.Reputation,
		Clock:       deps.Clock,
		Net:         deps.Net,
		Swarm:       deps.Swarm,
		Pause:       deps.Pause,
		Peers:       s.Peers,
		Catalog:     s.Catalog,
		Shares:      s.Catalog.Shares,
		Syncer:      s.Syncer,
		Content:     s.Content,
		LocalImages: s.LocalImages,
		Seeder:      s.Seeder,
		Inventory:   s.Inventory,
		Documents:   s.Documents,
		Fetcher:     s.Fetcher,
		Puller:      s.Puller,
		Cache:       s.Cache,
		Tags:        s.Tags,
		PinState:    s.PinState,
		Loads:       s.Loads,
		Pulls:       s.Pulls,
		Metadata:    s.Metadata,
		Keeper:      s.Signer.KeeperPeer,
		Gateway:     s.Config.Gateway,
		HasCIKey:    s.Config.Keeper.IsJob,
	}
	if s.NameResolver != nil {
		pinnerDeps.Domains = s.NameResolver
	}
	s.Pinner, err = retention.NewPinner(pinnerDeps, s.Log)
	if err != nil {
		return err
	}
	donated := donation.Config{Capacity: s.PinState.Cfg.ShareRoom, Interval: s.PinState.Cfg.CheckEvery}
	s.Donor, err = donation.New(donated, donation.Deps{
		Store:       deps.Store,
		Records:     deps.Store.Storage(),
		Blobs:       deps.Blobs,
		Clock:       deps.Clock,
		Net:         deps.Net,
		Pause:       deps.Pause,
		Transfers:   s.Transfers,
		Validator:   s.Validator,
		Catalog:     s.Catalog,
		Shares:      s.Catalog.Shares,
		LocalImages: s.LocalImages,
		Seeder:      s.Seeder,
		Inventory:   s.Inventory,
		Approver:    s.Approver,
		Pinner:      s.Pinner,
		Pulls:       s.Pulls,
	}, s.Log)
	if err != nil {
		return err
	}
	userPulls := retention.NewUserPulls(s.Pulls, s.Donor)
	s.Fetches, err = retention.NewFetches(retention.FetchesDeps{
		Records: deps.Store.Storage(),
		Clock:   deps.Clock,
		Net:     deps.Net,
		Pause:   deps.Pause,
		Catalog: s.Catalog,
		Pulls:   userPulls,
	}, s.Log)
	if err != nil {
		return err
	}
	s.Collector = retention.NewCollector(retention.CollectorDeps{
		Me:            deps.Me.ID,
		Store:         deps.Store,
		Upstream:      deps.Store.Upstream(),
		Blobs:         deps.Blobs,
		Layers:        s.Layers,
		Clock:         deps.Clock,
		Net:           deps.Net,
		Swarm:         deps.Swarm,
		Names:         s.Transfers.PullList,
		Reads:         s.Transfers.Reads,
		MustKeep:      deps.MustKeep,
		LocalRegistry: deps.LocalRegistry,
		Clients:       s.Transfers.PullList,
		Validator:     s.Validator,
		Blocks:        s.Validator.Blocks,
		Catalog:       s.Catalog,
		Shares:        s.Catalog.Shares,
		Content:       s.Content,
		LocalImages:   s.LocalImages,
		Tars:          s.Tars,
		Seeder:        s.Seeder,
		Inventory:     s.Inventory,
		Documents:     s.Documents,
		Publisher:     s.Publisher,
		Pulled:        s.Pulled,
		Puller:        s.Puller,
		Cache:         s.Cache,
		CacheJobs:     s.cacheJobs,
		Sharer:        s.Sharer,
		Approver:      s.Approver,
		PinState:      s.PinState,
		Fetches:       s.Fetches,
		Pinner:        s.Pinner,
		Donor:         s.Donor,
	}, s.Log)
	s.Preheater = preheat.New(preheat.Deps{
		Net:   deps.Net,
		Site:  s.Site,
		Pulls: userPulls,
	}, s.Log)
	return nil
}

func (s *Services) buildLayers(cfg Config, deps Deps) error {
	s.Layers = contentstore.NewOverlay(cfg.Storage.ContainerdContent, deps.Blobs, deps.Store.Storage(), s.Log)
	return nil
}
