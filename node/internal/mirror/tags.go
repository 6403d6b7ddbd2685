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
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// A tagSource asks registries on behalf of a requester, and knows what that requester may read. [Puller] implements it.
type tagSource interface {
	Document(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, error)
	head(ctx context.Context, who access.Requester, ref upstream.Ref) (d digest.Digest, isOpen bool, err error)
	mayRead(ctx context.Context, who access.Requester, ref upstream.Ref, d digest.Digest) bool
	isOpenIn(ref upstream.Ref, d digest.Digest) bool
	isKnownPrivate(ref upstream.Ref) bool
	hasLogin(ref upstream.Ref) bool
	challenge(who access.Requester, err error) string
}

// TrustedTagLookup resolves a tag (HOST/REPO:TAG) without its registry, from the digests that trusted authors signed
// when they shared it. agreed is nil if no trusted author shares the tag, or if they disagree. said describes what
// each sharing author signed, and is "" if nobody shares the tag.
type TrustedTagLookup func(tag string) (agreed *TagRecord, said string)

// Members gives [Tags] access to the other nodes of this node's site, which are trusted to resolve tags to digests. A
// site is a group of nodes that share a secret. [Site] implements it.
type Members interface {
	HasNeighbours() bool
	IsMember(p peer.ID) bool
	Members() []peer.ID // returns the reachable nodes that share the site secret
	// MembersWithTag returns the members that are worth asking for their cached result of a tag.
	MembersWithTag(ctx context.Context, tag string) []peer.ID
}

// TagsDeps are the dependencies of [Tags].
type TagsDeps struct {
	Records   kv.Bucket
	Blobs     *blobs.Store
	Clock     clock.Source
	Net       peers.Network // the peer-to-peer network; nil if the node is offline
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Source    tagSource
	Site      Members
}

// Tags resolves the tags of other registries to digests. When a registry is slow or unreachable, it falls back to the
// results cached by this node or by other nodes of its site. A site is a group of nodes that share a secret.
type Tags struct {
	deps TagsDeps
	// Trusted resolves a tag without its registry, from the digests that trusted authors signed when they shared it.
	Trusted TrustedTagLookup

	pullConfig  transfers.PullConfig // the settings for pulls, with defaults applied
	log         *slog.Logger
	queries     *transfers.Tasks[*tagQuery]
	queue       queryQueue
	recent      transfers.KeyedMutex // serializes calls that refresh the same tag's cached digest
	refusals    refusals
	unreachable unreachableHosts

	limitedHosts transfers.Cooldown // registries that have resolved no tag since a recent 429
}

// maxQueries limits concurrent tag queries to registries.
const maxQueries = 512

// queryLinger is how long a tag query continues after its callers have left, so that a slow registry's answer serves
// the next pull.
const queryLinger = 90 * time.Second

// newTags returns a Tags that caches its results in deps.Records.
func newTags(deps TagsDeps, log *slog.Logger) *Tags {
	x := &Tags{deps: deps, pullConfig: deps.Transfers.PullConfig, log: log}
	x.Trusted = x.trustedRecord
	x.queries = transfers.NewTasks[*tagQuery](maxQueries, queryLinger)
	x.refusals.at = cache.New[string, time.Time](maxCachedTags)
	x.unreachable.lastSuccess = cache.New[string, time.Time](maxUnreachable)
	x.unreachable.ctx, x.unreachable.stop = context.WithCancel(context.Background())
	return x
}

// Stop cancels all running tag lookups, and the background retries of unreachable registries.
func (ts *Tags) Stop() {
	ts.unreachable.stopAll()
	ts.queries.StopAll()
}

// refusals caches when a registry last answered each tag with "access denied" or "not found".
type refusals struct {
	at *cache.LRU[string, time.Time]
}

// set records that the registry denied access to tag ref at the given time. The zero time clears the record.
func (r *refusals) set(who access.Requester, ref upstream.Ref, at time.Time) {
	if at.IsZero() {
		r.at.Delete(queryKey(who, ref))
		return
	}
	r.at.Set(queryKey(who, ref), at)
}

// find returns when the registry last denied access to tag ref, or the zero time.
func (r *refusals) find(who access.Requester, ref upstream.Ref) time.Time {
	at, _ := r.at.Get(queryKey(who, ref))
	if node, _ := r.at.Get(queryKey(access.As(access.Local), ref)); node.After(at) {
		return node // the cached tags are the node's
	}
	return at
}
