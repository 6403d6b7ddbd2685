package network

import "github.com/dockchains/dockchain/node/pull"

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
