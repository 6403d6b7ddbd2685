package donation

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Config configures a [Donor].
type Config struct {
	Capacity int64         // the donated space in bytes; 0 donates none
	Interval time.Duration // the pause between two passes over the shared images
}

// Deps are the dependencies of [Donor].
type Deps struct {
	Store       sharedImageLister
	Records     kv.Bucket
	Blobs       *blobs.Store
	Clock       clock.Source
	Net         peers.Network
	Pause       peers.Pause
	Transfers   interface{ IsBusy(fetches int) bool }
	Validator   validator
	Catalog     authorTrust
	Shares      shareIndex
	LocalImages imageRecords
	Seeder      imageSeeder
	Inventory   *seed.Inventory
	Approver    releaseChecker
	Pinner      pinner
	Pulls       pullService
}

// These are the methods of package seed that this package uses.
type (
	imageRecords interface {
		IsRemoved(infohash string) bool
	}
	imageSeeder interface {
		Unregister(ctx context.Context, ih metainfo.Infohash) error
	}
)

// A sharedImageLister lists the images of other registries that authors share with peers, each with up to maxAuthors
// of those authors.
type sharedImageLister interface {
	SharedImages(maxAuthors int, visit func(infohash string, by []ledger.AuthorID)) error
}

// authorTrust reports whether the user trusts an author.
type authorTrust interface {
	Trusts(ledger.AuthorID) (bool, error)
}

// A validator reports whether an image has an accepted release.
type validator interface {
	MayServe(context.Context, metainfo.Infohash) bool
}

// A shareIndex finds the authors who share an image.
type shareIndex interface {
	Of(image string) (sharers []authorlog.Sharer, more int, err error)
}

// A releaseChecker applies the user's trust rules.
type releaseChecker interface {
	CheckRelease(target string) fetch.Approve
}

// A pinner knows which images the user keeps, and counts holders. The Pinner of package retention implements it.
type pinner interface {
	Keeps(ih metainfo.Infohash, root digest.Digest) bool
	FindHolders(ctx context.Context, ih metainfo.Infohash, root digest.Digest) []peer.ID
	LastCount(metainfo.Infohash) (others int, at time.Time)
}

// A pullService downloads images.
type pullService interface {
	Fetch(context.Context, api.FetchRequest, pull.Options) (api.Fetched, error)
}

// Donor fills donated disk space (--share-room) with shared images of other registries that few nodes hold. It fetches
// them one at a time, while the node is idle.
type Donor struct {
	cfg       Config
	deps      Deps
	log       *slog.Logger
	mu        sync.Mutex
	donations map[metainfo.Infohash]record
}

// New returns a Donor. It loads the list of images already stored in donated disk space from deps.Records.
func New(cfg Config, deps Deps, log *slog.Logger) (*Donor, error) {
	d := &Donor{cfg: cfg, deps: deps, log: log, donations: map[metainfo.Infohash]record{}}
	return d, d.load()
}

// Run fills the disk space that the user donates with rare shared images, until ctx is done. If the user donates no
// space, Run gives up the images stored earlier and returns.
func (d *Donor) Run(ctx context.Context) {
	for {
		d.prune(ctx)
		if d.cfg.Capacity <= 0 || !d.awaitRound(ctx) {
			return
		}
		d.fill(ctx)
	}
}
