package services

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/cache/share"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// buildMirror builds the pull-through cache for other registries.
func (s *Services) buildMirror(cfg Config, deps Deps) (err error) {
	s.Pulled = pulled.NewIndex(pulled.Deps{
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Clock:       deps.Clock,
		Blocks:      s.Validator.Blocks,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
	}, s.Log)
	answers := tags.LoadAnswers(deps.Store.Upstream(), deps.Clock.Now, s.Log)
	patterns, err := access.ParsePatterns(cfg.OpenInOutage)
	if err != nil {
		return err
	}
	s.Waivers = tags.NewWaivers(patterns, tags.WaiversDeps{
		Registries: deps.Registries,
		Restricted: s.Restricted,
		Answers:    answers,
		Pulled:     s.Pulled,
	})
	s.Site, err = site.New(cfg.Site, site.Deps{
		Store:        deps.Store,
		Blobs:        deps.Blobs,
		Layers:       s.Layers,
		Ledger:       deps.Ledger,
		Net:          deps.Net,
		SiteNetwork:  deps.SiteNetwork,
		Pause:        deps.Pause,
		Transfers:    s.Transfers,
		Content:      s.Content,
		Pulled:       s.Pulled,
		Waivers:      s.Waivers,
		ServesOthers: cfg.ServesOthers,
		IsHere:       deps.IsHere,
		Credit:       s.Peers.Credit,
		LocalStatus:  deps.LocalStatus,
	}, s.Log)
	if err != nil {
		return err
	}
	s.HolderFinder = seeders.NewFinder(seeders.Deps{
		Index:     deps.Index,
		Net:       deps.Net,
		Pause:     deps.Pause,
		Peers:     s.Peers,
		Transfers: s.Transfers,
		Catalog:   s.Catalog,
		Inventory: s.Inventory,
		Content:   s.Content,
		Gates:     s.Gates,
	}, s.Log)
	s.PinState, err = retention.OpenPinState(cfg.Storage, deps.Store.Storage())
	if err != nil {
		return err
	}
	s.buildTags(cfg, deps, answers)
	s.Puller = mirror.NewPuller(mirror.PullerDeps{
		Me:           deps.Me,
		Store:        deps.Store,
		Blobs:        deps.Blobs,
		Layers:       s.Layers,
		Ledger:       deps.Ledger,
		Index:        deps.Index,
		Clock:        deps.Clock,
		Net:          deps.Net,
		Swarm:        deps.Swarm,
		Pause:        deps.Pause,
		Registries:   deps.Registries,
		RelaysLogins: cfg.RelaysLogins,
		ServesOthers: cfg.ServesOthers,
		Scale:        sockets.ScaleOf(deps.Sockets),
		Peers:        s.Peers,
		Transfers:    s.Transfers,
		Catalog:      s.Catalog,
		Content:      s.Content,
		Gates:        s.Gates,
		Fetcher:      s.Fetcher,
		Pulled:       s.Pulled,
		Site:         s.Site,
		HolderFinder: s.HolderFinder,
		Answers:      answers,
		Waivers:      s.Waivers,
		Client:       s.RegistryClient,
		Tags:         s.Tags,
		Restricted:   s.Restricted,
	}, s.Log)
	if err := s.Puller.Migrate(cfg.WasStrict); err != nil { // a full disk must not stop the node
		s.Log.Warn("cannot convert the cache of an earlier version; the next start tries again", "err", err)
	}
	s.Sharer = share.New(share.Deps{
		Me:          deps.Me,
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Layers:      s.Layers,
		Ledger:      deps.Ledger,
		Clock:       deps.Clock,
		Net:         deps.Net,
		Registries:  deps.Registries,
		Transfers:   s.Transfers,
		Catalog:     s.Catalog,
		Signer:      s.Signer,
		Inventory:   s.Inventory,
		Content:     s.Content,
		LocalImages: s.LocalImages,
		Seeder:      s.Seeder,
		Fetcher:     s.Fetcher,
		Publisher:   s.Publisher,
		Pulled:      s.Pulled,
		Puller:      s.Puller,
		Client:      s.RegistryClient,
	}, s.Log)
	s.SignatureFinder = signatures.NewFinder(signatures.FinderDeps{
		Store:      deps.Store,
		Clock:      deps.Clock,
		Registries: deps.Registries,
		Transfers:  s.Transfers,
		Site:       s.Site,
	}, s.Log)
	return nil
}

// buildTags builds the client of other registries, and the resolver of their tags.
func (s *Services) buildTags(cfg Config, deps Deps, answers *tags.Answers) {
	s.RegistryClient = mirror.NewClient(mirror.ClientDeps{
		Clock:      deps.Clock,
		Registries: deps.Registries,
		Restricted: s.Restricted,
		Origins:    s.Transfers.Origins,
		Pulled:     s.Pulled,
		Answers:    answers,
	})
	s.Tags = tags.NewResolver(tags.Deps{
		Records:     deps.Store.Upstream(),
		Answers:     answers,
		Waivers:     s.Waivers,
		Restricted:  s.Restricted,
		LoginValid:  site.LoginValid(cfg.Site),
		Clock:       deps.Clock,
		Net:         deps.Net,
		Transfers:   s.Transfers,
		Catalog:     s.Catalog,
		Source:      s.RegistryClient,
		Documents:   func() tags.Documents { return s.Puller },
		Site:        s.Site,
		Machine:     deps.Machine,
		Routes:      deps.Registries,
		IsPinned:    s.PinState.IsTagPinned,
		SavePermit:  mirror.SetPermit,
		DropPermits: mirror.DropPermits,
	}, s.Log)
}

// buildCache builds the service that describes cached images.
func (s *Services) buildCache(_ Config, deps Deps) error {
	s.Cache = listing.New(listing.Deps{
		Records:      deps.Store.Upstream(),
		Layers:       s.Layers,
		Origins:      s.Transfers.Origins,
		Content:      s.Content,
		Gates:        s.Gates,
		LocalImages:  s.LocalImages,
		Site:         s.Site,
		IsPinned:     s.PinState.IsPinned,
		Inventory:    s.Inventory,
		IsRestricted: s.Restricted.Has,
		BlockOf:      s.Pulled.BlockOf,
	})
	return nil
}

// buildTrustPolicy builds the service that applies the user's rules.
func (s *Services) buildTrustPolicy(cfg Config, deps Deps) error {
	s.Approver = trustpolicy.NewApprover(s.PolicyFile, trustpolicy.ApproverDeps{
		Me:           deps.Me,
		Store:        deps.Store,
		Blobs:        deps.Blobs,
		Ledger:       deps.Ledger,
		Clock:        deps.Clock,
		Net:          deps.Net,
		Dates:        s.Dates,
		Catalog:      s.Catalog,
		Syncer:       s.Syncer,
		Inventory:    s.Inventory,
		Content:      s.Content,
		ThirdParty:   s.Pulled,
		Signatures:   s.SignatureFinder,
		IsThirdParty: s.Puller.IsThirdParty,
		OpenUpstream: s.Puller.OpenUpstream,
		OpenReleased: func(
			ctx context.Context, who access.Requester, name string, d digest.Digest,
		) (transfers.Content, error) {
			return s.Fetcher.OpenReleased(ctx, who, name, d, false)
		},
		ReleasedSignatures: signatures.NewReleased(signatures.ReleasedDeps{
			Catalog: s.Catalog,
			Blobs:   s.Gates,
			Fetcher: s.Fetcher,
		}),
	}, s.Log)
	return nil
}

// buildVerification builds the services that verify and rate images.
func (s *Services) buildVerification(_ Config, deps Deps) error {
	s.Verifier = trustpolicy.NewVerifier(trustpolicy.VerifierDeps{
		Me:          deps.Me,
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Upstream:    deps.Upstream,
		ImageReader: deps.ImageReader,
		Catalog:     s.Catalog,
		Quotas:      s.Quotas,
		Syncer:      s.Syncer,
		Witnesses:   s.Witnesses,
		Inventory:   s.Inventory,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
		Seeder:      s.Seeder,
		Fetcher:     s.Fetcher,
		Puller:      s.Puller,
		Approver:    s.Approver,
		IsRegistry:  deps.IsRegistry,
		Pulls:       s.Pulls,
	}, s.Log)
	s.Rater = trustpolicy.NewRater(trustpolicy.RaterDeps{
		Me:        deps.Me,
		Store:     deps.Store,
		Ledger:    deps.Ledger,
		Index:     deps.Index,
		Clock:     deps.Clock,
		Net:       deps.Net,
		Journal:   deps.Runs,
		Validator: s.Validator,
		Catalog:   s.Catalog,
		Syncer:    s.Syncer,
		Signer:    s.Signer,
		Puller:    s.Puller,
		Recent:    s.RecentResults,
		People:    s.Approver.People,
	}, s.Log)
	return nil
}
