package services

import (
	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/cache/copies"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// buildCacheJobs builds the services that complete cached images, and copy them between members.
func (s *Services) buildCacheJobs(cfg Config, deps Deps) error {
	parts := completion.NewParts(s.Pulled, s.Layers, s.Puller)
	s.SiteCopier = copies.NewCopier(cfg.Site.Copies, copies.CopierDeps{
		Clock:       deps.Clock,
		Net:         deps.Net,
		Pause:       deps.Pause,
		Site:        s.Site,
		Pulled:      s.Pulled,
		Blobs:       deps.Blobs,
		Layers:      s.Layers,
		Registries:  deps.Registries,
		Restricted:  s.Restricted,
		Transfers:   s.Transfers,
		LocalImages: s.LocalImages,
		Tags:        s.Tags,
		Waivers:     s.Waivers,
		Puller:      s.Puller,
		Parts:       parts,
		Cache:       s.Cache,
		Signatures:  s.SignatureFinder,
		Names:       s.namesInUse,
	}, s.Log)
	s.Completer = completion.NewCompleter(completion.CompleterDeps{
		Clock:      deps.Clock,
		Clients:    s.Transfers.PullList,
		Pulled:     s.Pulled,
		Blobs:      deps.Blobs,
		Layers:     s.Layers,
		Restricted: s.Restricted,
		Client:     s.RegistryClient,
		Tags:       s.Tags,
		Puller:     s.Puller,
		Parts:      parts,
		Cache:      s.Cache,
		CopyBlob:   s.SiteCopier.CopyBlob,
		CheckOpen:  s.Approver.CheckOpen,
	})
	s.Metadata = completion.NewMetadataKeeper(completion.MetadataKeeperDeps{
		Registries:      deps.Registries,
		IsPulling:       s.Completer.IsPulling,
		Pulled:          s.Pulled,
		Tags:            s.Tags,
		Puller:          s.Puller,
		Parts:           parts,
		Signatures:      s.SignatureFinder,
		Cache:           s.Puller,
		Limits:          mirror.NewPullLimits(s.RegistryClient),
		NeedsSignatures: s.Approver.NeedsCosign,
	}, s.Log)
	return nil
}

func (s *Services) cacheJobs(makeSpace completion.MakeSpace) []completion.Job {
	return append(s.Completer.Jobs(makeSpace), s.SiteCopier.Jobs(makeSpace)...)
}

// namesInUse returns the record of names in use, with the pins.
func (s *Services) namesInUse() []transfers.RecentImage {
	return append(s.Completer.Names(), s.PinState.Names()...)
}
