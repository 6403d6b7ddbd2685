package completion

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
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
	// metadataInterval is how often the metadata of a pin is renewed. An image may be signed after it was pinned.
	metadataInterval = 24 * time.Hour
	maxRenewed       = 20_000
)

// MetadataKeeperDeps are the dependencies of [MetadataKeeper].
type MetadataKeeperDeps struct {
	IsOffline  bool
	Pulled     *pulled.Index
	Tags       *tags.Resolver
	Puller     Puller
	Parts      *Parts
	Signatures *signatures.Finder
}

// A MetadataKeeper stores what clients need besides the platform of an image that the node keeps on purpose: its
// signatures, and the manifests and configs of all platforms, which ctr reads. The image is of use without these, so
// failures are only logged.
type MetadataKeeper struct {
	deps MetadataKeeperDeps
	log  *slog.Logger
	due  *cache.LRU[string, time.Time] // by HOST/REPO@DIGEST
}

// NewMetadataKeeper returns a MetadataKeeper.
func NewMetadataKeeper(deps MetadataKeeperDeps, log *slog.Logger) *MetadataKeeper {
	return &MetadataKeeper{deps: deps, log: log, due: cache.New[string, time.Time](maxRenewed)}
}

// Renew is Keep, unless that has run lately.
func (k *MetadataKeeper) Renew(ctx context.Context, name string, d digest.Digest) {
	if due, _ := k.due.Get(name + "@" + d.String()); !time.Now().Before(due) {
		k.Keep(ctx, name, d)
	}
}

// Keep stores the metadata of image d, if it is cached as name (HOST/REPO).
func (k *MetadataKeeper) Keep(ctx context.Context, name string, d digest.Digest) {
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil || k.deps.IsOffline || !k.deps.Pulled.IsRecorded(name, d) {
		return
	}
	if k.deps.Tags.IsUnreachable(ref) {
		k.deps.Signatures.CopyFromMembers(ctx, ref.Repository(), d)
		return
	}
	wait := metadataInterval
	if err := errors.Join(k.keepSignatures(ctx, ref), k.keepPlatforms(ctx, ref)); err != nil {
		k.log.Info("cannot keep an image's signatures or other manifests", "ref", ref, "err", err)
		wait = time.Hour
	}
	k.due.Set(name+"@"+d.String(), time.Now().Add(wait))
}

func (k *MetadataKeeper) keepSignatures(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	_, err := k.deps.Signatures.CosignSignatures(ctx, access.As(access.Local), ref.Repository(), ref.Digest)
	return err
}

func (k *MetadataKeeper) keepPlatforms(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(transfers.WithBackground(ctx), metadataTimeout)
	defer cancel()
	root, _ := k.deps.Pulled.Find(ref.Name(), ref.Digest)
	for blob := range k.deps.Parts.MetadataOf(root) {
		if k.deps.Parts.MissingOf(ref, []image.Descriptor{blob}) == nil {
			continue
		}
		err := k.deps.Puller.Obtain(ctx, access.As(access.Local), ref.Name(), blob, func(int64) {})
		if err != nil && !errdefs.IsNotFound(err) { // some registries have only a few platforms of an index
			return err
		}
	}
	return nil
}
