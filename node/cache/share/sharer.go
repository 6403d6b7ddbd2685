package share

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Deps are the dependencies of [Sharer].
type Deps struct {
	Me          *identity.Author
	Store       *store.Store
	Blobs       *blobs.Store
	Layers      *contentstore.Overlay // Blobs, and the cached layers that only containerd stores
	Ledger      *ledger.Ledger
	Clock       clock.Source
	Net         peers.Network
	Registries  access.Registries // client for third-party registries; nil if they are not used
	Transfers   *transfers.Transfers
	Catalog     *authorlog.Catalog
	Signer      *signing.Signer
	Inventory   *seed.Inventory
	Content     imageContent
	LocalImages imageRecords
	Seeder      imageSeeder
	Fetcher     *fetch.Fetcher
	Publisher   *publish.Publisher
	Pulled      *pulled.Index
	Puller      *mirror.Puller
	Client      *mirror.Client
	Owners      ownerCheck
}

// An ownerCheck refuses the images that the owner of their name has revoked. trustpolicy.Approver implements it.
type ownerCheck interface {
	CheckOwner(ctx context.Context, target string, d, parent digest.Digest) error
}

// These are the methods of package seed that this package uses.
type (
	imageContent interface {
		CheckIndexContains(index, d digest.Digest) error
		DeriveTorrents(
			ctx context.Context, img *image.Image, hasher *metainfo.ImageHasher, report func(done, total int64),
		) (*seed.DerivedTorrents, error)
		FlushDocument(ctx context.Context, d digest.Digest) error
		PutBytes(ctx context.Context, b []byte) (digest.Digest, error)
		ReadDocument(ctx context.Context, d image.Descriptor) ([]byte, error)
		RecordTorrent(d *seed.DerivedTorrents) error
	}
	imageRecords interface {
		AddParentIndex(ih metainfo.Infohash, share *ledger.Share)
		IsPinned(root digest.Digest) bool
		RecordName(c seed.NamedImage)
		Touch(root digest.Digest)
	}
	imageSeeder interface {
		Announce(ctx context.Context, ih metainfo.Infohash, m image.TorrentMap, p *ledger.Proved)
		CheckLeak(ctx context.Context, root digest.Digest, allowAll bool, layers string) error
		LinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
		ListedLinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
		RegisterSigned(ctx context.Context, m image.TorrentMap, mapDigest digest.Digest)
		RestoreOwn(ctx context.Context, r *ledger.Release)
		Unregister(ctx context.Context, ih metainfo.Infohash) error
	}
)

// A Sharer makes chosen images of other registries available to everyone: it downloads them, records their tags in
// the author's log and seeds them.
type Sharer struct {
	deps      Deps
	log       *slog.Logger
	nameLocks transfers.KeyedMutex // serializes changes to each shared image name
}

// New returns a Sharer.
func New(deps Deps, log *slog.Logger) *Sharer {
	return &Sharer{deps: deps, log: log}
}
