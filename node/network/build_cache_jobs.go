package network

import (
	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/cache/copies"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// buildCacheJobs builds the services that complete cached images, and copy them between members.
func (n *Network) buildCacheJobs() error {
	parts := completion.NewParts(n.Pulled, n.Layers, n.Puller)
	n.SiteCopier = copies.NewCopier(n.cfg.Site.Copies, copies.CopierDeps{
		Clock:       n.Clock,
		Net:         n.remote.Net,
		Pause:       n.remote.Pause,
		Site:        n.Site,
		Pulled:      n.Pulled,
		Blobs:       n.Blobs,
		Layers:      n.Layers,
		Registries:  n.remote.Registries,
		Restricted:  n.Restricted,
		Transfers:   n.Transfers,
		LocalImages: n.LocalImages,
		Tags:        n.Tags,
		Waivers:     n.Waivers,
		Puller:      n.Puller,
		Parts:       parts,
		Cache:       n.Cache,
		Signatures:  n.SignatureFinder,
		Names:       n.namesInUse,
	}, n.serviceLog)
	n.Completer = completion.NewCompleter(completion.CompleterDeps{
		Clock:      n.Clock,
		Clients:    n.Transfers.PullList,
		Pulled:     n.Pulled,
		Blobs:      n.Blobs,
		Layers:     n.Layers,
		Restricted: n.Restricted,
		Client:     n.RegistryClient,
		Tags:       n.Tags,
		Puller:     n.Puller,
		Parts:      parts,
		Cache:      n.Cache,
		CopyBlob:   n.SiteCopier.CopyBlob,
		CheckOpen:  n.Approver.CheckOpen,
	})
	n.Metadata = completion.NewMetadataKeeper(completion.MetadataKeeperDeps{
		Registries:      n.remote.Registries,
		IsPulling:       n.Completer.IsPulling,
		Pulled:          n.Pulled,
		Tags:            n.Tags,
		Puller:          n.Puller,
		Parts:           parts,
		Signatures:      n.SignatureFinder,
		Cache:           n.Puller,
		Limits:          mirror.NewPullLimits(n.RegistryClient),
		NeedsSignatures: n.Approver.NeedsCosign,
	}, n.serviceLog)
	return nil
}

func (n *Network) cacheJobs(makeSpace completion.MakeSpace) []completion.Job {
	return append(n.Completer.Jobs(makeSpace), n.SiteCopier.Jobs(makeSpace)...)
}

// namesInUse returns the record of names in use, with the pins.
func (n *Network) namesInUse() []transfers.RecentImage {
	return append(n.Completer.Names(), n.PinState.Names()...)
}
