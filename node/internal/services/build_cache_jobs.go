package services

import (
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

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
		Names:      s.namesInUse,
	}, s.Log)
	s.Metadata = mirror.NewMetadataKeeper(s.Puller, s.SignatureFinder)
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
	return append(s.Completer.Jobs(makeSpace), s.SiteCopier.Jobs(makeSpace)...)
}

// namesInUse returns the record of names in use, with the pins.
func (s *Services) namesInUse() []transfers.RecentImage {
	return append(s.Transfers.PullList.Names(), s.PinState.Names()...)
}
