package services

import "github.com/dockchains/dockchain/node/pull"

// buildPulls builds the service that every pull and fetch goes through.
func (s *Services) buildPulls(Config, Deps) error {
	deps := pull.Deps{
		Catalog:  s.Catalog,
		Blocks:   s.Validator.Blocks,
		Rules:    s.Approver,
		Releases: s.Fetcher,
		Mirror:   s.Puller,
		Shares:   s.Sharer,
		Logs:     s.RecentResults,
		OnKept:   s.Metadata.Keep,
		OnPull:   s.Completer.OnPull,
	}
	if s.Names != nil {
		deps.Domains = s.Names
	}
	s.Pulls = pull.New(deps)
	return nil
}
