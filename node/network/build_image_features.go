package network

import (
	"cmp"
	"os"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/query/imagediff"
	"github.com/dockchains/dockchain/node/serve/imageio"
)

// buildImageFeatures builds the services for lazy pulls, image comparison and notifications about local images.
func (n *Network) buildImageFeatures() (err error) {
	n.Starter, err = lazypull.New(n.cfg.Early, lazypull.Deps{
		Store:        n.Store.Storage(),
		Blobs:        n.Blobs,
		Clock:        n.Clock,
		Swarm:        n.swarm,
		Pause:        n.remote.Pause,
		Peers:        n.Peers,
		ReadPriority: &n.Transfers.ReadPriority,
		BlobLock:     &n.Transfers.BlobLock,
		Catalog:      n.Catalog,
		Content:      n.Content,
		Gates:        n.Gates,
		Seeder:       n.Seeder,
		Indexer:      n.Tars,
		Documents:    n.Documents,
		Pulls:        n.Pulls,
		Approver:     n.Approver,
		Upstream:     n.Puller,
		Site:         n.Site,
		Key:          n.peerKey,
		Previewed:    n.Fetcher.Previewed,
		OpenPrefill:  n.Transfers.OpenPrefill,
		Aliases:      n.Store.NamesOf,
		IsThirdParty: n.Puller.IsThirdParty,
		Discard:      n.Collector.Discard,
		LoopFiles:    lazypull.LoopFiles,
	}, n.log)
	if err != nil {
		return err
	}
	n.Comparer = imagediff.New(imagediff.Deps{
		Storage:     n.Store.Storage(),
		EngineNames: imageio.Engine{}.Names,
		Blobs:       n.Blobs,
		Ledger:      n.Ledger,
		Net:         n.remote.Net,
		Catalog:     n.Catalog,
		Inventory:   n.Inventory,
		Syncer:      n.Syncer,
		Publisher:   n.Publisher,
		Pulled:      n.Pulled,
		Puller:      n.Puller,
		Approver:    n.Approver,
		Pulls:       n.Pulls,
	})
	n.News, err = news.New(n.cfg.News, n.newsSources(), news.Deps{
		Me:           n.Me.ID,
		Version:      n.dataVersion,
		Store:        n.Store.Storage(),
		Index:        n.Index,
		Clock:        n.Clock,
		Pause:        n.remote.Pause,
		Net:          n.remote.Net,
		Upstream:     n.Tags,
		Site:         n.Tags,
		Catalog:      n.Catalog,
		Names:        n.Catalog,
		Releases:     n.Store,
		Shares:       n.Catalog.Shares,
		Inventory:    n.Inventory,
		Network:      n.nameInCommands,
		Tags:         n.Ledger.Tags,
		FrozenReason: n.Reader.FrozenReason,
		Standing:     n.Rater.Of,
		Fetched:      n.LocalImages.AllNames,
		Recent:       n.Transfers.PullList.Recent,
		IsRemoved:    n.LocalImages.IsRemoved,
		Aliases:      n.Store.NamesOf,
		Pins:         n.newsPins,
		IsRegistry:   n.process.IsRegistry,
	}, n.log)
	return err
}

// newsPins returns the pinned images in the form that package news takes.
func (n *Network) newsPins() (pins []news.Pin) {
	for _, p := range n.PinState.Pins.List() {
		pins = append(pins, news.Pin{Author: p.Author, Name: p.Name, Digest: p.Digest, Infohash: p.Infohash})
	}
	return pins
}

func (n *Network) newsSources() news.Sources {
	host, err := os.Hostname()
	if err != nil {
		n.log.Debug("cannot get the host name", "err", err)
	}
	watching := cmp.Or(n.opts.Watching, n)
	return news.Sources{
		Prefix:     n.opts.RegistryPrefix,
		Containers: watching.tally.Running,
		Grown:      watching.Journal.Grown,
		Docker:     (&dockerImages{find: n.cfg.FindDocker}).list,
		Sending: forward.Config{
			Sockets: n.cfg.Sockets,
			Source:  ledger.Origin(n.cfg.Network, n.Me.ID),
			Host:    host,
			Version: n.cfg.Version,
			Signer:  n.keyring.Current,
			Now:     n.cfg.Now,
			Log:     n.log,
		},
	}
}
