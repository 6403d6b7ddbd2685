package network

import (
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/upkeep/donation"
	"github.com/dockchains/dockchain/node/upkeep/preheat"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// buildRetention builds the services that decide which images stay on the disk.
func (n *Network) buildRetention() (err error) {
	n.Loads, err = retention.NewLoads(retention.LoadsDeps{
		Records:        n.Store.Storage(),
		Blobs:          n.Blobs,
		Clock:          n.Clock,
		Net:            n.remote.Net,
		Clients:        n.Transfers.PullList,
		Catalog:        n.Catalog,
		Content:        n.Content,
		Approver:       n.Approver,
		PinState:       n.PinState,
		IsRegistry:     n.process.IsRegistry,
		RegistryPrefix: n.opts.RegistryPrefix,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.Pinner, err = retention.NewPinner(retention.PinnerDeps{
		Me:          n.Me.ID,
		Store:       n.Store,
		Records:     n.Store.Storage(),
		Upstream:    n.Store.Upstream(),
		Blobs:       n.Blobs,
		Layers:      n.Layers,
		Ledger:      n.Ledger,
		Revocations: n.Validator.Revocations,
		Reputation:  n.reputation,
		Clock:       n.Clock,
		Net:         n.remote.Net,
		Swarm:       n.remote.Swarm,
		Pause:       n.remote.Pause,
		Peers:       n.Peers,
		Catalog:     n.Catalog,
		Shares:      n.Catalog.Shares,
		Syncer:      n.Syncer,
		Content:     n.Content,
		LocalImages: n.LocalImages,
		Seeder:      n.Seeder,
		Inventory:   n.Inventory,
		Documents:   n.Documents,
		Fetcher:     n.Fetcher,
		Puller:      n.Puller,
		Cache:       n.Cache,
		Tags:        n.Tags,
		PinState:    n.PinState,
		Loads:       n.Loads,
		Pulls:       n.Pulls,
		Metadata:    n.Metadata,
		Keeper:      n.Signer.KeeperPeer,
		InRegistry:  n.inRegistry,
		Gateway:     n.cfg.Gateway(),
		HasCIKey:    n.ciKey != nil,
		Domains:     n.NameResolver,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	donated := donation.Config{Capacity: n.PinState.Cfg.ShareRoom, Interval: n.PinState.Cfg.CheckEvery}
	n.Donor, err = donation.New(donated, donation.Deps{
		Store:       n.Store,
		Records:     n.Store.Storage(),
		Blobs:       n.Blobs,
		Clock:       n.Clock,
		Net:         n.remote.Net,
		Pause:       n.remote.Pause,
		Transfers:   n.Transfers,
		Validator:   n.Validator,
		Catalog:     n.Catalog,
		Shares:      n.Catalog.Shares,
		LocalImages: n.LocalImages,
		Seeder:      n.Seeder,
		Inventory:   n.Inventory,
		Approver:    n.Approver,
		Pinner:      n.Pinner,
		Pulls:       n.Pulls,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.UserPulls = retention.NewUserPulls(n.Pulls, n.Pinner, n.Donor)
	n.Fetches, err = retention.NewFetches(retention.FetchesDeps{
		Records: n.Store.Storage(),
		Clock:   n.Clock,
		Net:     n.remote.Net,
		Pause:   n.remote.Pause,
		Catalog: n.Catalog,
		Pulls:   n.UserPulls,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.Collector = retention.NewCollector(retention.CollectorDeps{
		Version:       n.dataVersion,
		Me:            n.Me.ID,
		Store:         n.Store,
		Upstream:      n.Store.Upstream(),
		Blobs:         n.Blobs,
		Layers:        n.Layers,
		Clock:         n.Clock,
		Net:           n.remote.Net,
		Swarm:         n.remote.Swarm,
		Names:         n.Transfers.PullList,
		Reads:         n.Transfers.Reads,
		MustKeep:      n.mustKeep,
		LocalRegistry: n.pushed,
		Clients:       n.Transfers.PullList,
		Validator:     n.Validator,
		Blocks:        n.Validator.Blocks,
		Catalog:       n.Catalog,
		Shares:        n.Catalog.Shares,
		Content:       n.Content,
		LocalImages:   n.LocalImages,
		Tars:          n.Tars,
		Seeder:        n.Seeder,
		Inventory:     n.Inventory,
		Documents:     n.Documents,
		Publisher:     n.Publisher,
		Pulled:        n.Pulled,
		Puller:        n.Puller,
		Cache:         n.Cache,
		CacheJobs:     n.cacheJobs,
		Sharer:        n.Sharer,
		Approver:      n.Approver,
		PinState:      n.PinState,
		Fetches:       n.Fetches,
		Pinner:        n.Pinner,
		Donor:         n.Donor,
	}, n.serviceLog)
	n.Preheater = preheat.New(preheat.Deps{
		Net:   n.remote.Net,
		Site:  n.Site,
		Pulls: n.UserPulls,
	}, n.serviceLog)
	return nil
}

func (n *Network) buildLayers() error {
	n.Layers = contentstore.NewOverlay(n.cfg.Storage.ContainerdContent, n.Blobs, n.Store.Storage(), n.serviceLog)
	return nil
}
