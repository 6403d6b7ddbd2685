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

// Registries say what tags mean.
type Registries interface {
	Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
}

// Documents brings what they mean.
type Documents interface {
	// Document brings a manifest or an index here: by digest from wherever it is, by tag
	// from its registry.
	Document(ctx context.Context, ref upstream.Ref) (image.Descriptor, error)
}

// TrustedTagLookup tells what the people whom this user trusts say a tag was, HOST/REPO:TAG: nil where none
// does, or they do not agree. Said is who says what, "" if nobody speaks of it.
type TrustedTagLookup func(tag string) (agreed *TagRecord, said string)

// Members are the neighbours. Its members are believed what tags mean.
type Members interface {
	HasNeighbours() bool
	IsMember(p peer.ID) bool
	Members() []peer.ID                    // who can be asked now
	ShareWithMembers(all ...digest.Digest) // with who can be expected to reach its registry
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
	// Trusted are those whom this user trusts.
	Trusted TrustedTagLookup

	pullConfig  transfers.PullConfig // filled
	log         *slog.Logger
	queries     *transfers.Tasks[*tagQuery]
	queue       queryQueue
	recent      transfers.KeyedMutex // followed tags that are being asked for
	refusals    refusals
	unreachable unreachableHosts
}

// maxQueries bounds those under way at once.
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
