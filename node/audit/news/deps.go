package news

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Deps are the dependencies of [News].
type Deps struct {
	Me        ledger.AuthorID
	Store     kv.Bucket
	Version   func() memo.Version // of the records, the logs and the stored images
	Index     *index.Index
	Clock     clock.Source
	Pause     peers.Pause
	Net       requester
	Upstream  tagResolver // looks up tags in other registries; nil if they are not used
	Site      site
	Catalog   catalog
	Names     namer
	Releases  releaseFinder
	Shares    shareFinder
	Inventory imageFinder

	// Network returns the name that commands need to reach this network, or "" if the node has no other. It may be nil.
	Network func() string
	// Tags returns up to limit tags of a repository. after is the last tag of the previous page, or "".
	Tags func(author ledger.AuthorID, repo, after string, limit int) ([]ledger.Tag, error)
	// FrozenReason returns why an author's log is frozen, or "" if it is not.
	FrozenReason func(ledger.AuthorID) (string, error)
	// Standing returns the reputation, based on run reports, of one repository and of all its author's images. Either
	// may be nil.
	Standing func(author ledger.AuthorID, repo string) (image, all *runs.Standing)
	// Fetched returns the infohashes of local images by name, AUTHOR-ID/REPO:TAG.
	Fetched func() (map[string]string, error)
	// Recent returns the images that were pulled or fetched within transfers.RecentTTL.
	Recent func() []transfers.RecentImage
	// IsRemoved reports whether the user removed the image with this infohash.
	IsRemoved func(infohash string) bool
	// Aliases returns the names that the user gave to an author.
	Aliases func(ledger.AuthorID) ([]string, error)
	// Pins returns the pinned images.
	Pins func() []Pin
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
}

// A Pin identifies a pinned image. Only Digest is always set.
type Pin struct {
	Author   ledger.AuthorID
	Name     string // the image's name: REPO:TAG, or HOST/REPO:TAG if it has no author
	Digest   digest.Digest
	Infohash string
}

// A requester sends direct requests to peers.
type requester interface {
	IsOnline() bool
	Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error)
}

// A tagResolver looks up tags in other registries.
type tagResolver interface {
	Head(context.Context, access.Requester, upstream.Ref) (d digest.Digest, isOpen bool, err error)
}

// site decides which member queries a registry for a tag, and who may learn the result.
type site interface {
	Leader(context.Context, upstream.Ref) peer.ID
	MayDisclose(peer.ID, upstream.Ref) bool
}

// A catalog reads releases from the local copies of authors' logs.
type catalog interface {
	Resolve(ctx context.Context, author ledger.AuthorID, repo, tag string) (index.Record, error)
	ResolvePinned(context.Context, index.Record) (index.Record, error)
	RecordAt(context.Context, store.ReleaseAt) (index.Record, error)
	Trusts(ledger.AuthorID) (bool, error)
	Subscribe(func([]*ledger.Entry))
}

// A namer parses and formats the user's names for authors and images.
type namer interface {
	ParseTarget(string) (authorlog.Target, error)
	NameOf(ledger.AuthorID) string
}

// A releaseFinder locates the log entries that release an image.
type releaseFinder interface {
	ReleasesOf(infohash string) ([]store.ReleaseAt, error)
	ReleasesOfDigestBy(digest.Digest, ledger.AuthorID) ([]store.ReleaseAt, error)
	ReleasesOfDigest(digest.Digest) ([]store.ReleaseAt, error)
}

// A shareFinder recognizes images of other registries and finds who shares them.
type shareFinder interface {
	Of(image string) (all []authorlog.Sharer, more int, err error)
	ParseUpstreamRef(string) (ref upstream.Ref, ok bool, err error)
}

// An imageFinder looks up the images that this node stores.
type imageFinder interface {
	Get(metainfo.Infohash) (*seed.LocalImage, bool)
	WithBlob(digest.Digest) []metainfo.Infohash
}
