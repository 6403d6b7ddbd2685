package services

import "github.com/dockchains/dockchain/node/internal/cache/mirror"

// buildCacheJobs builds the services that complete cached images, and copy them between members.
func (s *Services) buildCacheJobs(cfg Config, deps Deps) error {
	s.SiteCopier = mirror.NewCopier(cfg.Site.Copies, mirror.CopierDeps{
		Clock:      deps.Clock,
		Net:        deps.Net,
		Pause:      deps.Pause,
		Site:       s.Site,
		Pulled:     s.Pulled,
		Puller:     s.Puller,
		Cache:      s.Cache,
		Signatures: s.SignatureFinder,
	}, s.Log)
	s.Completer = mirror.NewCompleter(mirror.CompleterDeps{
		Clock:     deps.Clock,
		Clients:   s.Transfers.PullList,
		Pulled:    s.Pulled,
		Puller:    s.Puller,
		Cache:     s.Cache,
		Copier:    s.SiteCopier,
		CheckOpen: s.Approver.CheckOpen,
	})
	return nil
}

func (s *Services) cacheJobs(makeSpace mirror.MakeSpace) []mirror.Job {
	return append(s.Completer.Jobs(), s.SiteCopier.Jobs(makeSpace)...)
}
