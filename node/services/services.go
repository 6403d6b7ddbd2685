package services

import (
	"errors"
	"log/slog"

	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/remotesearch"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/author/talk"
	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/cache/copies"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/cache/share"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/query/imagediff"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/query/overview"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/donation"
	"github.com/dockchains/dockchain/node/upkeep/preheat"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/node/upkeep/scrub"
	"github.com/dockchains/dockchain/node/upkeep/stick"
)

// Services are the services of one node in one network.
type Services struct {
	// Config and Deps are the arguments of New.
	Config Config
	Deps   Deps
	Log    *slog.Logger

	SpaceLog *retention.SpaceLog

	Peers     *peers.Peers
	Transfers *transfers.Transfers

	PolicyFile   *trustpolicy.PolicyFile
	NameResolver *claims.Resolver // resolves names that authors claim

	Validator  *authorlog.Validator
	Dates      *authorlog.Dates
	Catalog    *authorlog.Catalog
	Quotas     *authorlog.Quotas
	Forks      *authorlog.Forks
	Reader     *authorlog.Reader
	CopyFinder *authorlog.CopyFinder
	Syncer     *authorlog.Syncer
	Witnesses  *authorlog.Witnesses
	Signer     *signing.Signer
	Members    *members.Service // manages a private network's members; nil in an open network

	IndexServer   *remotesearch.Server
	IndexClient   *remotesearch.Client
	Excerpts      *remotesearch.Excerpts
	RecentResults *remotesearch.Recent

	Inventory      *seed.Inventory
	Content        *seed.Content
	Gates          *seed.Gates
	LocalImages    *seed.LocalImages
	Tars           *seed.Tars
	Seeder         *seed.Seeder
	Updater        *delta.Updater
	Documents      *documents.Service
	Fetcher        *fetch.Fetcher
	ContentsReader *fetch.ContentsReader
	Publisher      *publish.Publisher
	Keeper         *keeper.Server
	Sticks         *stick.Service

	Pulled          *pulled.Index
	Site            *site.Site
	HolderFinder    *seeders.Finder
	Restricted      *access.Repositories
	Waivers         *tags.Waivers // nil if every client may read everything in the cache
	Puller          *mirror.Puller
	Cache           *listing.Cache
	RegistryClient  *mirror.Client
	Metadata        *completion.MetadataKeeper
	Completer       *completion.Completer
	SiteCopier      *copies.Copier
	Tags            *tags.Resolver
	Sharer          *share.Sharer
	SignatureFinder *signatures.Finder

	Approver *trustpolicy.Approver
	Verifier *trustpolicy.Verifier
	Rater    *trustpolicy.Rater

	Pulls *pull.Service

	PinState  *retention.PinState
	Fetches   *retention.Fetches
	Loads     *retention.Loads
	Pinner    *retention.Pinner
	Donor     *donation.Donor
	Collector *retention.Collector
	Preheater *preheat.Preheater
	Layers    *contentstore.Overlay
	Scrubber  *scrub.Scrubber

	Images       imagesearch.Service
	StatusReader *views.StatusReader
	Roles        *views.RoleReader
	Overview     *overview.Reader // nil unless a complete node is running
	Prover       *views.Prover
	Copier       *journalcopies.Copier

	Actions Actions

	Stamper  *timestamps.Stamper
	Sealer   *sealing.Sealer
	Talk     *talk.Talk
	Names    *claims.Names
	Starter  *lazypull.Starter
	Comparer *imagediff.Comparer
	News     *news.News
	Guests   *guests.Server // serves users who run no node; nil if off
}

// New constructs the services. It starts no goroutines, and the network does not call them yet. Call
// [Services.Restore] next.
func New(cfg Config, deps Deps, log *slog.Logger) (*Services, error) {
	spaceLog := retention.NewSpaceLog(log.With("component", "exchange"))
	s := &Services{Config: cfg, Deps: deps, Log: spaceLog.Logger(), SpaceLog: spaceLog}
	for _, build := range []func(Config, Deps) error{
		s.buildTransport,
		s.buildPolicyFile,
		func(cfg Config, deps Deps) error { return s.buildNameResolver(cfg.Features, deps, log) },
		s.buildCatalog,
		s.buildReplication,
		s.buildRemoteSearch,
		s.buildLayers,
		s.buildAccess,
		s.buildImages,
		s.buildMembers,
		s.buildMirror,
		s.buildCache,
		s.buildTrustPolicy,
		func(cfg Config, deps Deps) error { return s.buildClaims(cfg.Features, deps, log) },
		s.buildCacheJobs,
		s.buildPulls,
		s.buildVerification,
		s.buildRetention,
		s.buildKeeper,
		s.buildSticks,
		s.buildScrubber,
		s.buildViews,
		s.buildOverview,
	} {
		if err := build(cfg, deps); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	s.subscribe()
	for _, build := range []func(*Features, Deps, *slog.Logger) error{s.buildAuthorFeatures, s.buildImageFeatures} {
		if err := build(cfg.Features, deps, log); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	s.buildActions(deps, log)
	return s, nil
}

// Close releases what New opened. The stores in Deps stay open.
func (s *Services) Close() (err error) {
	if s.Transfers != nil {
		s.Transfers.SyncCache()
	}
	if s.Guests != nil {
		err = s.Guests.Close()
	}
	if s.NameResolver != nil {
		err = errors.Join(err, s.NameResolver.Close())
	}
	return err
}
