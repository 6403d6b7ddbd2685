package services

import "github.com/dockchains/dockchain/node/author/remotesearch"

// buildRemoteSearch builds the services that ask index nodes, and that answer as one.
func (s *Services) buildRemoteSearch(cfg Config, deps Deps) error {
	client := remotesearch.ClientDeps{
		Net:       deps.Net,
		Peers:     s.Peers,
		Ledger:    deps.Ledger,
		Validator: s.Validator,
		Quotas:    s.Quotas,
	}
	if deps.Members != nil {
		client.Members = deps.Members
	}
	s.IndexClient = remotesearch.NewClient(client, s.Log)
	server := remotesearch.ServerConfig{FullIndex: cfg.FullIndex}
	s.Excerpts = remotesearch.NewExcerpts(server, remotesearch.ExcerptsDeps{
		Client:  s.IndexClient,
		Records: deps.Store.Storage(),
		Quotas:  s.Quotas,
		Sources: s.Syncer.LogSources,
	}, s.Log)
	s.IndexServer = remotesearch.NewServer(server, remotesearch.ServerDeps{
		Net:          deps.Net,
		Ledger:       deps.Ledger,
		Index:        deps.Index,
		Excerpts:     s.Excerpts,
		Shares:       s.Catalog.Shares,
		Blocks:       s.Validator.Blocks,
		Lag:          s.Catalog.Lag,
		Descriptions: s.Catalog.Descriptions,
	}, s.Log)
	s.RecentResults = remotesearch.NewRecent(remotesearch.RecentDeps{
		Ledger: deps.Ledger,
		Names:  s.Catalog.Shares,
		Syncer: s.Syncer,
	}, s.Log)
	return nil
}
