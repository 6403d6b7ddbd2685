package tags

import (
	"context"
	"log/slog"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// A Source asks registries on behalf of a requester. mirror.Client implements it.
type Source interface {
	Head(ctx context.Context, who access.Requester, ref upstream.Ref) (digest.Digest, login.Sent, error)
	Check(context.Context, login.Identity, upstream.Ref, access.Kind) (digest.Digest, login.Sent, error)
	HasOrigin(d digest.Digest) bool
	Ping(ctx context.Context, ref upstream.Ref) error
	IsOpenIn(ref upstream.Ref, d digest.Digest) bool
	IsOnlyFromMirror(ref upstream.Ref, d digest.Digest) bool
	IsKnownPrivate(ref upstream.Ref) bool
	ForgetPrivate(ref upstream.Ref)
	HasLogin(ref upstream.Ref) bool
	Challenge(who access.Requester, err error) string
}

// Documents downloads and stores manifests and indexes, and knows who may read them. mirror.Puller implements it.
type Documents interface {
	Document(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, error)
	DocumentByTag(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, login.Sent, error)
	HasBlob(d image.Descriptor) bool
	MayRead(ctx context.Context, who access.Requester, ref upstream.Ref, d digest.Digest) bool
}

// TrustedTagLookup resolves a tag (HOST/REPO:TAG) without its registry, from the digests that trusted authors signed
// when they shared it. agreed is nil if no trusted author shares the tag, or if they disagree. said describes what
// each sharing author signed, and is "" if nobody shares the tag.
type TrustedTagLookup func(tag string) (agreed *pulled.TagRecord, said string)

// Members gives [Resolver] access to the other nodes of this node's site, which are trusted to resolve tags to digests.
// site.Site implements it.
type Members interface {
	HasNeighbours() bool
	IsJoining() bool
	IsMember(p peer.ID) bool
	IsHere(p peer.ID) bool
	Members() []peer.ID // returns the reachable nodes that share the site secret
	// MembersWithTag returns the members that are worth asking for their cached result of a tag.
	MembersWithTag(ctx context.Context, tag string) []peer.ID
}

// Deps are the dependencies of [Resolver].
type Deps struct {
	Records    kv.Bucket
	Answers    *Answers
	Waivers    *Waivers
	Restricted *access.Repositories
	LoginValid time.Duration // how long an approval counts in an outage
	Clock      clock.Source
	Net        peers.Network
	Transfers  *transfers.Transfers
	Catalog    *authorlog.Catalog
	Source     Source
	Documents  func() Documents // built later, because a download needs the Resolver's approvals
	Site       Members
	Machine    machine.Dir
	Routes     Routes // nil if the node is offline
	IsPinned   func(tag upstream.Ref, d digest.Digest) bool
	// SavePermit records that the node's login may read the image root, and DropPermits that it no longer may. Both run
	// in the transaction that saves or deletes a tag. An empty root stands for the whole repository.
	SavePermit, DropPermits func(tx kv.Txn, ref upstream.Ref, root digest.Digest, at time.Time) error
}

// Resolver resolves the tags of other registries to digests. When a registry is slow or unreachable, it falls back to the
// results cached by this node or by other nodes of its site.
type Resolver struct {
	deps Deps
	// Trusted resolves a tag without its registry, from the digests that trusted authors signed when they shared it.
	Trusted TrustedTagLookup

	pullConfig  transfers.PullConfig // the settings for pulls, with defaults applied
	log         *slog.Logger
	queries     *transfers.Tasks[*tagQuery]
	queue       queryQueue
	recent      transfers.KeyedMutex // serializes calls that refresh the same tag's cached digest
	memory      *Answers
	approvals   *access.Approvals
	limit       *tagLimit
	health      *registryHealth
	probes      *transfers.Tasks[any]      // of unreachable registries, and of the node's login
	polls       *transfers.Tasks[any]      // of members
	askedTags   *lru.LRU[string, struct{}] // by ConfirmMirrored, as TAG@DIGEST
	loginChecks transfers.Cooldown
	lateMembers transfers.Cooldown
	rejections  transfers.Cooldown // registries that were just found to reject all tokens
}

// maxQueries and maxPolls limit the concurrent requests for tags to registries and to members.
const maxQueries, maxPolls = 512, 8192

// queryLinger is how long a tag query continues after its callers have left, so that a slow registry's answer serves
// the next pull.
const queryLinger = 90 * time.Second

// NewResolver returns a Resolver that caches its results in deps.Records.
func NewResolver(deps Deps, log *slog.Logger) *Resolver {
	ts := &Resolver{
		deps:       deps,
		pullConfig: deps.Transfers.PullConfig,
		log:        log,
		queries:    transfers.NewTasks[*tagQuery](maxQueries, queryLinger),
		memory:     deps.Answers,
		approvals:  access.NewApprovals(deps.Clock.Now),
		limit:      &tagLimit{records: deps.Records, keep: maxCachedTags, batch: tagsPerTrim},
		health:     newRegistryHealth(log),
		askedTags:  lru.New[string, struct{}](maxAnswers),
		probes:     transfers.NewTasks[any](maxRegistries, outageIdleTTL),
		polls:      transfers.NewTasks[any](maxPolls, LastResortTimeout),
	}
	ts.Trusted = ts.trustedRecord
	return ts
}

// flushInterval is how often unsaved answers are tried again.
const flushInterval = 10 * time.Second

// Run periodically retries saving the answers that could not be written, for example because the disk was full. It
// returns when ctx ends.
func (ts *Resolver) Run(ctx context.Context) {
	for retry.Sleep(ctx, flushInterval) {
		ts.memory.flush(kv.Bucket.Update)
	}
}

// Stop cancels all requests for tags, and saves the answers even on a full disk.
func (ts *Resolver) Stop() {
	ts.probes.StopAll()
	ts.queries.StopAll()
	ts.polls.StopAll()
	ts.memory.flush(kv.MakeRoom)
}

// Unreachable returns the registries that are currently unreachable or failing, sorted by host.
func (ts *Resolver) Unreachable() []api.UnreachableRegistry {
	return ts.health.outages(ts.deps.Clock.Now())
}

// IsUnreachable reports whether ref's registry sends no responses.
func (ts *Resolver) IsUnreachable(ref upstream.Ref) bool {
	isUnreachable := ts.health.state(ref).symptom.isUnreachable()
	if isUnreachable {
		ts.health.want(ref) // keeps the probes running
	}
	return isUnreachable
}
