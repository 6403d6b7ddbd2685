package mirror

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/signatures"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// maxMetadata limits the other platforms' manifests and configs of one image.
	maxMetadata = 128
	// metadataTimeout limits how long they and the signatures each delay a pin or a fetch.
	metadataTimeout = 30 * time.Second
	// metadataInterval is how often the metadata of a pin is renewed. An image may be signed after it was pinned.
	metadataInterval = 24 * time.Hour
	maxRenewed       = 20_000
)

// A MetadataKeeper stores what clients need besides the platform of an image that the node keeps on purpose: its
// signatures, and the manifests and configs of all platforms, which ctr reads. The image is of use without these, so
// failures are only logged.
type MetadataKeeper struct {
	puller     *Puller
	signatures *signatures.Finder
	due        *cache.LRU[string, time.Time] // by HOST/REPO@DIGEST
}

// NewMetadataKeeper returns a MetadataKeeper.
func NewMetadataKeeper(puller *Puller, finder *signatures.Finder) *MetadataKeeper {
	return &MetadataKeeper{puller: puller, signatures: finder, due: cache.New[string, time.Time](maxRenewed)}
}

// Renew is Keep, unless that has run lately.
func (k *MetadataKeeper) Renew(ctx context.Context, name string, d digest.Digest) {
	if due, _ := k.due.Get(name + "@" + d.String()); !time.Now().Before(due) {
		k.Keep(ctx, name, d)
	}
}

// Keep stores the metadata of image d, if it is cached as name (HOST/REPO).
func (k *MetadataKeeper) Keep(ctx context.Context, name string, d digest.Digest) {
	p := k.puller
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil || p.deps.Registries == nil || !p.deps.Pulled.IsRecorded(name, d) {
		return
	}
	if p.isUnreachable(ref) {
		k.signatures.CopyFromMembers(ctx, ref.Repository(), d)
		return
	}
	wait := metadataInterval
	if err := errors.Join(k.keepSignatures(ctx, ref), k.keepPlatforms(ctx, ref)); err != nil {
		p.log.Info("cannot keep an image's signatures or other manifests", "ref", ref, "err", err)
		wait = time.Hour
	}
	k.due.Set(name+"@"+d.String(), time.Now().Add(wait))
}

func (k *MetadataKeeper) keepSignatures(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	_, err := k.signatures.CosignSignatures(ctx, access.As(access.Local), ref.Repository(), ref.Digest)
	return err
}

func (k *MetadataKeeper) keepPlatforms(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(transfers.WithBackground(ctx), metadataTimeout)
	defer cancel()
	p := k.puller
	root, _ := p.deps.Pulled.Find(ref.Name(), ref.Digest)
	for blob := range p.metadataOf(root) {
		if p.missingOf(ref, []image.Descriptor{blob}) == nil {
			continue
		}
		err := p.obtain(ctx, access.As(access.Local), ref.Name(), blob, func(int64) {})
		if err != nil && !errdefs.IsNotFound(err) { // some registries have only a few platforms of an index
			return err
		}
	}
	return nil
}

// metadataOf yields each manifest that the index root lists, followed by its config if the manifest is stored by then.
func (p *Puller) metadataOf(root image.Descriptor) iter.Seq[image.Descriptor] {
	return func(yield func(image.Descriptor) bool) {
		if !image.IsIndex(root.MediaType) {
			return
		}
		manifests := p.listedBy(root)
		for _, m := range manifests[:min(len(manifests), maxMetadata/2)] {
			if !image.IsManifest(m.MediaType) || m.Size > image.MaxManifest {
				continue
			}
			if !yield(m) {
				return
			}
			listed := p.listedBy(m)
			if n := len(listed); n > 0 && listed[n-1].Size <= image.MaxManifest && !yield(listed[n-1]) {
				return
			}
		}
	}
}
