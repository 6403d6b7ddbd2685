package retention

import (
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// This file has the interfaces that several services use. The others are next to their service.

// A nameResolver parses the names that users type. [authorlog.Catalog] implements it.
type nameResolver interface {
	Normalize(text string) string
	HostedName(name string) (_ string, isForeign bool)
	ResolveAuthor(name string) (ledger.AuthorID, error)
	ParseTarget(text string) (authorlog.Target, error)
	MovedTarget(text string) (authorlog.Target, error)
	FollowMoves(authorlog.Target) (authorlog.Target, error)
	NotFoundError(authorlog.Target) error
}

// A releaseCatalog finds releases in the local logs and names them. [authorlog.Catalog] implements it.
type releaseCatalog interface {
	Releases(context.Context, authorlog.Target) ([]authorlog.Release, error)
	LocalRecords(context.Context, authorlog.Target) ([]index.Record, error)
	RecordAt(context.Context, store.ReleaseAt) (index.Record, error)
	Newest(ctx context.Context, author ledger.AuthorID, repo string, match func(tag string) bool) (index.Record, error)
	NameOf(ledger.AuthorID) string
	RefOf(author ledger.AuthorID, repo, tag string) string
}

type catalog interface {
	nameResolver
	releaseCatalog
	IsTrusted(ledger.AuthorID) bool
}

// A shareIndex finds the authors who share an image of another registry. [authorlog.Shares] implements it.
type shareIndex interface {
	Of(image string) (sharers []authorlog.Sharer, more int, err error)
	ParseUpstreamRef(text string) (ref upstream.Ref, ok bool, err error)
}

// A validator reports whether an image has an accepted release. [authorlog.Validator] implements it.
type validator interface {
	MayServe(context.Context, metainfo.Infohash) bool
	Rejection(context.Context, metainfo.Infohash) error
	Revocations() int
}

// A releaseChecker applies the user's trust rules.
type releaseChecker interface {
	CheckRelease(target string) fetch.Approve
}

// A pullService downloads images. [pull.Service] implements it.
type pullService interface {
	Fetch(context.Context, api.FetchRequest, pull.Options) (api.Fetched, error)
	Pull(context.Context, transfers.PullRequest, pull.Options) (transfers.Pulled, error)
	Download(ctx context.Context, ref upstream.Ref, d digest.Digest, platform string, opts pull.Options) error
	CheckOwner(context.Context, upstream.Ref, digest.Digest) error
}

// A blobReader reads local blobs of up to limit bytes.
type blobReader interface {
	ReadBlob(d digest.Digest, limit int64) ([]byte, error)
}

// upstreamCache is the pull-through cache for other registries. [mirror.Puller] implements it.
type upstreamCache interface {
	IsThirdParty(name string) bool
	CachedTag(upstream.Ref) (pulled.TagRecord, bool)
	CheckRepository(context.Context, access.Requester, upstream.Ref) error
	UsesStrangers(ref upstream.Ref, cause error) bool
	HasBlob(image.Descriptor) bool
	IsImported(ctx context.Context, ref upstream.Ref, root digest.Digest) bool
}

// activePulls reports what clients are pulling now. [transfers.PullList] implements it.
type activePulls interface {
	HasActiveClients() bool
	IsPulling(root digest.Digest) bool
	LeasedImages(timeout time.Duration) []digest.Digest
}
