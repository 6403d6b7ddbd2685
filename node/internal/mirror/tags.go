package mirror

import (
	"context"
	"log/slog"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// Registries is a registry client that resolves tags to digests.
type Registries interface {
	Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
}

// Documents downloads the manifests and indexes that tags resolve to.
type Documents interface {
	// Document downloads and stores a manifest or index: from any source for a digest, and from the registry for a
	// tag.
	Document(ctx context.Context, ref upstream.Ref) (image.Descriptor, error)
}

// TrustedTagLookup resolves a tag (HOST/REPO:TAG) without its registry, from the digests that trusted authors signed
// when they shared it. agreed is nil if no trusted author shares the tag, or if they disagree. said describes what
// each sharing author signed, and is "" if nobody shares the tag.
type TrustedTagLookup func(tag string) (agreed *TagRecord, said string)

// Members is the part of [Site] that Tags uses. Site members are trusted to resolve tags.
type Members interface {
	HasNeighbours() bool
	IsMember(p peer.ID) bool
	Members() []peer.ID                    // returns the members that can be queried now
	ShareWithMembers(all ...digest.Digest) // lets members download these blobs
}

// TagsDeps are the dependencies of [Tags].
type TagsDeps struct {
	Records    kv.Bucket
	Blobs      *blobs.Store
	Clock      clock.Source
	Net        peers.Network // nil offline
	Registries Registries    // nil if other registries are not used
	Transfers  *transfers.Transfers
	Catalog    *authorlog.Catalog
	Documents  Documents
	Site       Members
}

// Tags resolves the tags of other registries to digests. It falls back to cached results and to site members when a
// registry is slow or unreachable.
type Tags struct {
	deps TagsDeps
	// Trusted resolves a tag from the share statements of trusted authors.
	Trusted TrustedTagLookup

	pullConfig  transfers.PullConfig // with defaults applied
	log         *slog.Logger
	queries     *transfers.Tasks[*tagQuery]
	queue       queryQueue
	recent      transfers.KeyedMutex // serializes the polling of each followed tag
	refusals    refusals
	unreachable unreachableHosts
}

// maxQueries limits concurrent tag queries to registries.
const maxQueries = 512

// newTags returns a Tags that caches its results in deps.Records.
func newTags(deps TagsDeps, log *slog.Logger) *Tags {
	x := &Tags{deps: deps, pullConfig: deps.Transfers.PullConfig, log: log}
	x.Trusted = x.trustedRecord
	x.queries = transfers.NewTasks[*tagQuery](maxQueries, x.pullConfig.Patience)
	x.refusals.at = cache.New[string, time.Time](maxCachedTags)
	x.unreachable.lastSuccess = cache.New[string, time.Time](maxUnreachable)
	x.unreachable.ctx, x.unreachable.stop = context.WithCancel(context.Background())
	return x
}

// Stop cancels all queries and probes.
func (ts *Tags) Stop() {
	ts.unreachable.stopAll()
	ts.queries.StopAll()
}

// refusals caches when a registry last refused each tag.
type refusals struct {
	at *cache.LRU[string, time.Time]
}

// set records a refusal of ref. The zero time clears it.
func (r *refusals) set(ref upstream.Ref, at time.Time) {
	if at.IsZero() {
		r.at.Delete(canonicalTag(ref))
		return
	}
	r.at.Set(canonicalTag(ref), at)
}

// find returns when ref was last refused, or the zero time.
func (r *refusals) find(ref upstream.Ref) time.Time {
	at, _ := r.at.Get(canonicalTag(ref))
	return at
}
