package network

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/serve/imageio"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// buildMirror builds the pull-through cache for other registries.
func (n *Network) buildMirror() (err error) {
	n.Pulled = pulled.NewIndex(pulled.Deps{
		Store:       n.Store,
		Blobs:       n.Blobs,
		Clock:       n.Clock,
		Blocks:      n.Validator.Blocks,
		Content:     n.Content,
		Gates:       n.Gates,
		LocalImages: n.LocalImages,
	}, n.serviceLog)
	answers := tags.LoadAnswers(n.Store.Upstream(), n.Clock.Now, n.serviceLog)
	patterns, err := access.ParsePatterns(n.cfg.OpenInOutage)
	if err != nil {
		return err
	}
	n.Waivers = tags.NewWaivers(patterns, tags.WaiversDeps{
		Registries: n.remote.Registries,
		Restricted: n.Restricted,
		Answers:    answers,
		Pulled:     n.Pulled,
	})
	servesOthers := len(n.cfg.Serve) > 0 || len(n.cfg.Guests.Show) > 0 // who run no node
	n.Site, err = site.New(n.siteConfig(), site.Deps{
		Store:        n.Store,
		Blobs:        n.Blobs,
		Layers:       n.Layers,
		Ledger:       n.Ledger,
		Net:          n.remote.Net,
		SiteNetwork:  n.remote.SiteNetwork,
		Pause:        n.remote.Pause,
		Transfers:    n.Transfers,
		Content:      n.Content,
		Pulled:       n.Pulled,
		Updater:      n.Updater,
		Waivers:      n.Waivers,
		ServesOthers: servesOthers,
		IsHere:       n.remote.IsHere,
		Credit:       n.Peers.Credit,
		LocalStatus:  n.memberStatus,
	}, n.serviceLog)
	if err != nil {
		return err
	}
	n.UpdateServer = delta.NewServer(n.Updater, n.Site, n.Seeder.MayGive)
	n.HolderFinder = seeders.NewFinder(seeders.Deps{
		Index:     n.Index,
		Net:       n.remote.Net,
		Pause:     n.remote.Pause,
		Peers:     n.Peers,
		Transfers: n.Transfers,
		Catalog:   n.Catalog,
		Inventory: n.Inventory,
		Content:   n.Content,
		Gates:     n.Gates,
	}, n.serviceLog)
	n.buildTags(answers)
	n.Puller = mirror.NewPuller(mirror.PullerDeps{
		Me:           n.Me,
		Store:        n.Store,
		Blobs:        n.Blobs,
		Layers:       n.Layers,
		Ledger:       n.Ledger,
		Index:        n.Index,
		Clock:        n.Clock,
		Net:          n.remote.Net,
		Swarm:        n.remote.Swarm,
		Pause:        n.remote.Pause,
		Registries:   n.remote.Registries,
		RelaysLogins: n.cfg.RegistryCA != "",
		ServesOthers: servesOthers,
		Updater:      n.Updater,
		Scale:        sockets.ScaleOf(n.cfg.Sockets),
		Peers:        n.Peers,
		Transfers:    n.Transfers,
		Catalog:      n.Catalog,
		Content:      n.Content,
		Gates:        n.Gates,
		Fetcher:      n.Fetcher,
		Pulled:       n.Pulled,
		Site:         n.Site,
		HolderFinder: n.HolderFinder,
		Answers:      answers,
		Waivers:      n.Waivers,
		Client:       n.RegistryClient,
		Tags:         n.Tags,
		Restricted:   n.Restricted,
	}, n.serviceLog)
	// With these settings, a cache that has no origins was checked even for local clients.
	wasStrict := n.cfg.RegistryCA != "" || n.cfg.Storage.ContainerdContent != ""
	if err := n.Puller.Migrate(wasStrict); err != nil { // a full disk must not stop the node
		n.serviceLog.Warn("cannot convert the cache of an earlier version; the next start tries again", "err", err)
	}
	n.SignatureFinder = signatures.NewFinder(signatures.FinderDeps{
		Store:      n.Store,
		Clock:      n.Clock,
		Registries: n.remote.Registries,
		Transfers:  n.Transfers,
		Site:       n.Site,
	}, n.serviceLog)
	return nil
}

// buildTags builds the client of other registries, and the resolver of their tags.
func (n *Network) buildTags(answers *tags.Answers) {
	n.RegistryClient = mirror.NewClient(mirror.ClientDeps{
		Clock:      n.Clock,
		Registries: n.remote.Registries,
		Restricted: n.Restricted,
		Origins:    n.Transfers.Origins,
		Pulled:     n.Pulled,
		Answers:    answers,
	})
	n.Tags = tags.NewResolver(tags.Deps{
		Records:     n.Store.Upstream(),
		Answers:     answers,
		Waivers:     n.Waivers,
		Restricted:  n.Restricted,
		LoginValid:  site.LoginValid(n.cfg.Site),
		Clock:       n.Clock,
		Net:         n.remote.Net,
		Transfers:   n.Transfers,
		Catalog:     n.Catalog,
		Source:      n.RegistryClient,
		Documents:   func() tags.Documents { return n.Puller },
		Site:        n.Site,
		Machine:     machine.Dir(n.cfg.Upstream.MachineDir),
		Routes:      n.remote.Registries,
		IsPinned:    n.PinState.IsTagPinned,
		SavePermit:  mirror.SetPermit,
		DropPermits: mirror.DropPermits,
	}, n.serviceLog)
}

// buildCache builds the service that describes cached images.
func (n *Network) buildCache() error {
	n.Cache = listing.New(listing.Deps{
		Records:      n.Store.Upstream(),
		Version:      n.Store.Version,
		Layers:       n.Layers,
		Origins:      n.Transfers.Origins,
		Content:      n.Content,
		Gates:        n.Gates,
		LocalImages:  n.LocalImages,
		Site:         n.Site,
		IsPinned:     n.PinState.IsPinned,
		Inventory:    n.Inventory,
		IsRestricted: n.Restricted.Has,
		BlockOf:      n.Pulled.BlockOf,
	})
	return nil
}

// buildTrustPolicy builds the service that applies the user's rules.
func (n *Network) buildTrustPolicy() error {
	n.Approver = trustpolicy.NewApprover(n.PolicyFile, trustpolicy.ApproverDeps{
		Me:           n.Me,
		Store:        n.Store,
		Blobs:        n.Blobs,
		Ledger:       n.Ledger,
		Clock:        n.Clock,
		Net:          n.remote.Net,
		Dates:        n.Dates,
		Catalog:      n.Catalog,
		Syncer:       n.Syncer,
		Inventory:    n.Inventory,
		Content:      n.Content,
		ThirdParty:   n.Pulled,
		Signatures:   n.SignatureFinder,
		IsThirdParty: n.Puller.IsThirdParty,
		OpenUpstream: n.Puller.OpenUpstream,
		OpenReleased: func(
			ctx context.Context, who access.Requester, name string, d digest.Digest,
		) (transfers.Content, error) {
			return n.Fetcher.OpenReleased(ctx, who, name, d, false)
		},
		ReleasedSignatures: signatures.NewReleased(signatures.ReleasedDeps{
			Catalog: n.Catalog,
			Blobs:   n.Gates,
			Fetcher: n.Fetcher,
		}),
	}, n.serviceLog)
	return nil
}

// buildVerification builds the services that verify and rate images.
func (n *Network) buildVerification() error {
	n.Verifier = trustpolicy.NewVerifier(trustpolicy.VerifierDeps{
		Me:          n.Me,
		Store:       n.Store,
		Blobs:       n.Blobs,
		Ledger:      n.Ledger,
		Upstream:    n.remote.Upstream,
		ImageReader: imageio.NewReader(n.Blobs, n.Upstream),
		Catalog:     n.Catalog,
		Quotas:      n.Quotas,
		Syncer:      n.Syncer,
		Witnesses:   n.Witnesses,
		Inventory:   n.Inventory,
		Content:     n.Content,
		Gates:       n.Gates,
		LocalImages: n.LocalImages,
		Seeder:      n.Seeder,
		Fetcher:     n.Fetcher,
		Puller:      n.Puller,
		Approver:    n.Approver,
		IsRegistry:  n.process.IsRegistry,
		Pulls:       n.Pulls,
	}, n.serviceLog)
	n.Rater = trustpolicy.NewRater(trustpolicy.RaterDeps{
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		Index:     n.Index,
		Clock:     n.Clock,
		Net:       n.remote.Net,
		Journal:   n.tally,
		Validator: n.Validator,
		Catalog:   n.Catalog,
		Syncer:    n.Syncer,
		Signer:    n.Signer,
		Puller:    n.Puller,
		Recent:    n.RecentResults,
		People:    n.Approver.People,
	}, n.serviceLog)
	return nil
}
