package network

import "github.com/dockchains/dockchain/node/author/remotesearch"

// buildRemoteSearch builds the services that ask index nodes, and that answer as one.
func (n *Network) buildRemoteSearch() error {
	client := remotesearch.ClientDeps{
		Net:       n.remote.Net,
		Peers:     n.Peers,
		Ledger:    n.Ledger,
		Validator: n.Validator,
		Quotas:    n.Quotas,
	}
	if n.MemberList != nil {
		client.Members = n.MemberList
	}
	n.IndexClient = remotesearch.NewClient(client, n.serviceLog)
	server := remotesearch.ServerConfig{FullIndex: n.cfg.FullIndex}
	n.Excerpts = remotesearch.NewExcerpts(server, remotesearch.ExcerptsDeps{
		Client:  n.IndexClient,
		Records: n.Store.Storage(),
		Quotas:  n.Quotas,
		Sources: n.Syncer.LogSources,
	}, n.serviceLog)
	n.IndexServer = remotesearch.NewServer(server, remotesearch.ServerDeps{
		Net:          n.remote.Net,
		Ledger:       n.Ledger,
		Index:        n.Index,
		Excerpts:     n.Excerpts,
		Shares:       n.Catalog.Shares,
		Blocks:       n.Validator.Blocks,
		Lag:          n.Catalog.Lag,
		Descriptions: n.Catalog.Descriptions,
	}, n.serviceLog)
	n.RecentResults = remotesearch.NewRecent(remotesearch.RecentDeps{
		Ledger: n.Ledger,
		Names:  n.Catalog.Shares,
		Syncer: n.Syncer,
	}, n.serviceLog)
	return nil
}
