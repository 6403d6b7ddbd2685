package lazypull

import (
	"context"
	"io"
	"net"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/reputation"
)

// Deps are the dependencies of [Starter].
type Deps struct {
	Store        kv.Bucket
	Blobs        *blobs.Store
	Clock        clock.Source
	Swarm        Swarm // the BitTorrent client; nil if the node is offline
	Pause        peers.Pause
	Peers        peerSet
	ReadPriority *transfers.ReadPriority
	BlobLock     *transfers.KeyedMutex
	Catalog      namer
	Content      imageContent
	Gates        releaseGates
	Seeder       imageSeeder
	Indexer      indexer
	Documents    documentGetter
	Pulls        fetcher
	Approver     approver
	Upstream     upstreamCache
	Site         memberGate
	Key          crypto.PrivKey // the peer key, which signs claims; nil if the node is offline

	// Previewed returns the release that contains a manifest which a client requested by name, AUTHOR-ID/REPO.
	Previewed func(ctx context.Context, name string, manifest digest.Digest) (fetch.Previewed, bool)
	// OpenPrefill opens the file into which the swarm downloads a blob.
	OpenPrefill func(d digest.Digest, size int64) *transfers.Prefill
	// Aliases returns the user's names for an author.
	Aliases func(ledger.AuthorID) ([]string, error)
	// IsThirdParty reports whether a repository belongs to another registry.
	IsThirdParty func(name string) bool
	// Discard deletes those of the given blobs that nothing needs.
	Discard func(context.Context, []digest.Digest) error
	// LoopFiles is the function [LoopFiles].
	LoopFiles func() []string
}

// These are the methods of package seed that this package uses.
type (
	imageContent interface {
		CacheBytes(ctx context.Context, b []byte) (digest.Digest, error)
		KnownLayer(d digest.Digest) (store.Torrent, error)
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
		ReadDocument(ctx context.Context, d image.Descriptor) ([]byte, error)
	}
	releaseGates interface {
		Origins(ctx context.Context, _ string, d digest.Digest) []access.Origin
		ReleaseGate(listed []image.TorrentBlob) *access.Gate
	}
	imageSeeder interface {
		RecordUpload(to peer.ID, d digest.Digest)
		MayGive(to peer.ID, d digest.Digest) bool
	}
)

// A Swarm opens streams to the peers that have pieces, and bans those that send corrupt ones.
type Swarm interface {
	OpenBeside(ctx context.Context, peer string) (net.Conn, error)
	Ban(peer string)
}

// A peerSet finds peers and tracks their reputation.
type peerSet interface {
	EachPeer(ctx context.Context, key []byte, f func(peer.ID), enough func() bool)
	Reward(p peer.ID, bytes int64, took time.Duration)
	Penalize(peer.ID, reputation.Event)
}

// A namer parses and formats the user's names for images.
type namer interface {
	ParseTarget(string) (authorlog.Target, error)
	RefOf(author ledger.AuthorID, repo, tag string) string
}

// An indexer computes the file indexes of local layers, and the seek points of those that are gzip files.
type indexer interface {
	IndexOf(context.Context, digest.Digest) ([]byte, error)
	CompressionOf(digest.Digest) (_ layerindex.Compression, size int64, _ error)
	SavedTar(digest.Digest) (*seed.Tar, bool)
	TarOf(context.Context, digest.Digest) (*seed.Tar, error)
	TarFrom(ctx context.Context, layer digest.Digest, size int64, r io.Reader) (*seed.Tar, error)
	AdoptTar(ctx context.Context, layer digest.Digest, t *seed.Tar, windows []byte) error
	ForgetAdopted(digest.Digest) bool
	TarFile(digest.Digest) string
	PruneTars()
}

// A documentGetter finds and downloads the documents that authors attach to their images, such as the signed digests
// of the layers' file indexes.
type documentGetter interface {
	Of(kind *documents.Kind, author ledger.AuthorID, image digest.Digest) (*documents.Signed, error)
	Get(ctx context.Context, doc documents.Signed, infohash string) ([]byte, error)
}

// A fetcher downloads complete images, as opposed to the single pieces that containers wait for.
type fetcher interface {
	Fetch(context.Context, api.FetchRequest, pull.Options) (api.Fetched, error)
	Open(context.Context, pull.Blob, pull.Options) (transfers.Content, error)
}

// An approver evaluates the user's trust policy.
type approver interface {
	AuthorSuffices(name string, author ledger.AuthorID) bool
	CheckPull(who access.Requester, target string) (_ transfers.Approver, hasRule bool)
	Trusts(ledger.AuthorID) bool
}

// An upstreamCache downloads the layers of other registries, and knows the members of the site.
type upstreamCache interface {
	BeforePieces(d digest.Digest, isReleased bool) error
	CacheBlob(ctx context.Context, who access.Requester, name string, d digest.Digest) error
	CacheMounted(ctx context.Context, who access.Requester, name string, d digest.Digest) error
	OpenMounted(
		ctx context.Context, who access.Requester, name string, d digest.Digest, want blobfetch.Urgent,
	) (io.ReadCloser, error)
	Arrivals() <-chan image.Descriptor
	OpenArrival(context.Context, image.Descriptor) (io.ReadCloser, error)

	MembersWith(ctx context.Context, who access.Requester, name string, layer digest.Digest) ([]peer.ID, error)
	MembersWithMounted(ctx context.Context, who access.Requester, name string, d digest.Digest) ([]peer.ID, error)
}

// A memberGate decides which members of the site get pieces of cached layers.
type memberGate interface {
	MayServeMember(peer.ID, digest.Digest) bool
	OpenForMember(context.Context, peer.ID, digest.Digest) (*os.File, error)
	MayRelay(member peer.ID, manifest, layer digest.Digest) bool
	BanMember(peer.ID)
}
