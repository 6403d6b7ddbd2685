package network

import (
	"github.com/dockchains/dockchain/node/cache/share"
	"github.com/dockchains/dockchain/node/pull"
)

// buildSharer builds the service that shares images of other registries, and fetches them.
func (n *Network) buildSharer() error {
	n.Sharer = share.New(share.Deps{
		Me:          n.Me,
		Store:       n.Store,
		Blobs:       n.Blobs,
		Layers:      n.Layers,
		Ledger:      n.Ledger,
		Clock:       n.Clock,
		Net:         n.remote.Net,
		Registries:  n.remote.Registries,
		Transfers:   n.Transfers,
		Catalog:     n.Catalog,
		Signer:      n.Signer,
		Inventory:   n.Inventory,
		Content:     n.Content,
		LocalImages: n.LocalImages,
		Seeder:      n.Seeder,
		Fetcher:     n.Fetcher,
		Publisher:   n.Publisher,
		Pulled:      n.Pulled,
		Puller:      n.Puller,
		Client:      n.RegistryClient,
		Owners:      n.Approver,
	}, n.serviceLog)
	return nil
}

// buildPulls builds the service that every pull and fetch goes through.
func (n *Network) buildPulls() error {
	n.Pulls = pull.New(pull.Deps{
		Catalog:  n.Catalog,
		Blocks:   n.Validator.Blocks,
		Rules:    n.Approver,
		Owners:   n.Approver,
		Releases: n.Fetcher,
		Mirror:   n.Puller,
		Shares:   n.Sharer,
		Logs:     n.RecentResults,
		OnKept:   n.Metadata.Keep,
		OnPull:   n.Completer.OnPull,
		Domains:  n.Names,
	})
	return nil
}
