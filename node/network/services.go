package network

import (
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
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
	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/registryplan"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/hosts"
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

// Services are the services of a [Network]. They share its stores, and each gets only what it uses.
type Services struct {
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
	UpdateServer   *delta.Server
	PatchMaker     *patchcache.Maker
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
	UserPulls *retention.UserPulls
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
	Overview     *overview.Reader // nil offline
	Prover       *views.Prover
	Copier       *journalcopies.Copier

	Actions Actions

	Stamper  *timestamps.Stamper
	Sealer   *sealing.Sealer
	Talk     *talk.Talk
	Names    *claims.Names
	Hosts    *hosts.Service          // nil offline, and outside the public network
	Keepers  *registrykeeper.Keepers // likewise, and without check_names
	Planner  *registryplan.Planner
	Stages   *registryplan.Stages
	Starter  *lazypull.Starter
	Comparer *imagediff.Comparer
	News     *news.News
	Guests   *guests.Server // serves users who run no node; nil if off
}
