package completion

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/cache/signatures"
	"github.com/dockchains/dockchain/node/internal/cache/tags"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// MaxMetadata limits the other platforms' manifests and configs of one image.
	MaxMetadata = 128
	// metadataTimeout limits how long they and the signatures each delay a pin or a fetch.
	metadataTimeout = 30 * time.Second
	// signatureInterval is how often the signatures of a pin are renewed. An image may be signed after it was pinned.
	signatureInterval = 24 * time.Hour
	retryInterval     = time.Hour
	maxRenewed        = 20_000
)

// MetadataKeeperDeps are the dependencies of [MetadataKeeper].
type MetadataKeeperDeps struct {
	Registries access.Registries // nil if the node is offline
	Pulled     *pulled.Index
	Tags       *tags.Resolver
	Puller     Puller
	Parts      *Parts
	Signatures *signatures.Finder
	Cache      signatureCache
	Limits     *mirror.PullLimits
	// NeedsSignatures reports whether a rule for the image accepts cosign's signatures.
	NeedsSignatures func(target string) bool
}

// A signatureCache serves signatures to clients such as cosign. [mirror.Puller] implements it.
type signatureCache interface {
	CacheSignatures(ctx context.Context, subject upstream.Ref, r pulled.SignatureResponses) error
}

// A MetadataKeeper stores what clients need besides the platform of an image that the node keeps on purpose: its
// signatures, and the manifests and configs of all platforms, which ctr reads. Each of these can count as a pull. So
// where a limit is announced, it stores only the signatures that a rule needs. After a 429 from another registry, it
// postpones the other platforms. Failures are logged and retried, because the image is of use without its metadata.
type MetadataKeeper struct {
	deps MetadataKeeperDeps
	log  *slog.Logger
	// Both are keyed by HOST/REPO@DIGEST.
	renewAt *cache.LRU[string, time.Time] // when to look for signatures again
	retryAt *cache.LRU[string, time.Time] // when to repeat a failed Keep

	postponed backlog
	loadOnce  sync.Once
}

// NewMetadataKeeper returns a MetadataKeeper.
func NewMetadataKeeper(deps MetadataKeeperDeps, log *slog.Logger) *MetadataKeeper {
	return &MetadataKeeper{
		deps:      deps,
		log:       log,
		renewAt:   cache.New[string, time.Time](maxRenewed),
		retryAt:   cache.New[string, time.Time](maxRenewed),
		postponed: backlog{byHost: map[string]*hostBacklog{}},
	}
}

// NeedsSignatures reports whether a rule for image d of name (HOST/REPO) accepts cosign's signatures.
func (k *MetadataKeeper) NeedsSignatures(name string, d digest.Digest) bool {
	return k.deps.NeedsSignatures(name + "@" + d.String())
}

// Renew repeats Keep if that has failed, or if a rule needs signatures and they are due. Other pins cost no request.
func (k *MetadataKeeper) Renew(ctx context.Context, name string, d digest.Digest) {
	key := name + "@" + d.String()
	due, hasFailed := k.retryAt.Get(key)
	if !hasFailed {
		due, _ = k.renewAt.Get(key)
	}
	if !time.Now().Before(due) && (hasFailed || k.deps.NeedsSignatures(key)) {
		k.Keep(ctx, name, d)
	}
}

// Keep stores the metadata of image d, if it is cached as name (HOST/REPO).
func (k *MetadataKeeper) Keep(ctx context.Context, name string, d digest.Digest) {
	key := name + "@" + d.String()
	ref, err := upstream.ParseRef(key)
	if err != nil || k.deps.Registries == nil || !k.deps.Pulled.IsRecorded(name, d) {
		return
	}
	if k.deps.Tags.IsUnreachable(ref) {
		k.deps.Signatures.CopyFromMembers(ctx, ref.Repository(), d)
		k.postponeAfterLimit(ref)
		k.retryAt.Set(key, time.Now())
		return
	}
	isLimited, err := k.deps.Limits.IsLimited(ctx, ref)
	isFree := err == nil && !isLimited
	if isFree || k.deps.NeedsSignatures(key) {
		err = errors.Join(err, k.keepSignatures(ctx, ref))
		k.renewAt.Set(key, time.Now().Add(signatureInterval))
	}
	if isFree {
		err = errors.Join(err, k.keepPlatforms(ctx, ref))
	}
	if !isLimited {
		k.postponeAfterLimit(ref)
	}
	if err != nil {
		k.log.Info("cannot keep an image's signatures or other manifests", "ref", ref, "err", err)
		k.retryAt.Set(key, time.Now().Add(retryInterval))
		return
	}
	k.retryAt.Delete(key)
}

// keepSignatures looks up the signatures of image ref. If a rule needs them, it also caches them for clients. They are
// then renewed daily, so that an outage does not bring back one that was deleted long ago.
func (k *MetadataKeeper) keepSignatures(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	_, err := k.deps.Signatures.CosignSignatures(ctx, access.As(access.Local), ref.Repository(), ref.Digest)
	if !k.NeedsSignatures(ref.Name(), ref.Digest) {
		return err
	}
	if responses, ok := k.deps.Signatures.Responses(ref); ok {
		err = errors.Join(err, k.deps.Cache.CacheSignatures(ctx, ref, responses))
	}
	return err
}

// keepPlatforms stores the manifests and configs of all platforms. It stops at the first sign of a limit.
func (k *MetadataKeeper) keepPlatforms(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(transfers.WithBackground(ctx), metadataTimeout)
	defer cancel()
	for blob := range k.missingMetadata(ref) {
		if k.deps.Registries.WasLimited(ref, postponeFor) {
			return nil
		}
		if isLimited, err := k.deps.Limits.IsLimited(ctx, ref); isLimited || err != nil {
			return err // a registry may announce its limit only for some repositories
		}
		if err := k.obtain(ctx, ref, blob); err != nil {
			return err
		}
	}
	return nil
}

// missingMetadata yields those results of [Parts.MetadataOf] for the image ref that are not stored.
func (k *MetadataKeeper) missingMetadata(ref upstream.Ref) iter.Seq[image.Descriptor] {
	return func(yield func(image.Descriptor) bool) {
		root, _ := k.deps.Pulled.Find(ref.Name(), ref.Digest)
		for blob := range k.deps.Parts.MetadataOf(root) {
			if k.deps.Parts.MissingOf(ref, []image.Descriptor{blob}) == nil {
				continue
			}
			if !yield(blob) {
				return
			}
		}
	}
}

func (k *MetadataKeeper) obtain(ctx context.Context, ref upstream.Ref, blob image.Descriptor) error {
	err := k.deps.Puller.Obtain(ctx, access.As(access.Local), ref.Name(), blob, func(int64) {})
	if errdefs.IsNotFound(err) {
		return nil // some registries have only a few platforms of an index
	}
	return err
}
