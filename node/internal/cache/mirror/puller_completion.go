package mirror

import (
	"context"
	"math"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/listing"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// storedPlatforms returns the stored manifests among documents, without attestations.
func (p *Puller) storedPlatforms(documents []image.Descriptor) (all []storedPlatform) {
	for _, d := range documents {
		if b := listing.BlobOf(d); !b.IsManifest || b.IsAttestation {
			continue
		}
		if listed := digestsOf(p.listedBy(d)); len(listed) > 0 {
			all = append(all, storedPlatform{d, listed[len(listed)-1], listed[:len(listed)-1]})
		}
	}
	return all
}

// missingOf returns the blobs that an approved client of ref's repository could not get without the registry.
func (p *Puller) missingOf(ref upstream.Ref, all []image.Descriptor) (missing []image.Descriptor) {
	who, seen := access.As(access.Local).WithApproval(), map[digest.Digest]bool{}
	for _, b := range all {
		size, err := p.deps.Layers.Stat(b.Digest)
		isHere := err == nil && size == b.Size && p.MayRead(context.Background(), who, ref, b.Digest)
		if !isHere && !image.IsForeign(b.MediaType) && !seen[b.Digest] {
			seen[b.Digest], missing = true, append(missing, b)
		}
	}
	return missing
}

// missingOfPlatform is missingOf for a manifest and its blobs.
func (p *Puller) missingOfPlatform(ref upstream.Ref, manifest image.Descriptor) []image.Descriptor {
	return p.missingOf(ref, append([]image.Descriptor{manifest}, p.listedBy(manifest)...))
}

// hasBytes reports whether the node or containerd stores blob, whoever may read it.
func (p *Puller) hasBytes(blob image.Descriptor) bool {
	return p.HasLayer(blob) || p.isInContainerd(blob)
}

// spaceFor returns how many bytes must be written to store all.
func (p *Puller) spaceFor(all []image.Descriptor) (n int64) {
	for _, b := range all {
		if !p.hasBytes(b) {
			n += min(b.Size, math.MaxInt64/2-n)
		}
	}
	return n
}

// prepareSpace frees space for the missing blobs of the image root, which is safe from eviction until release is called.
func (p *Puller) prepareSpace(
	ctx context.Context, root digest.Digest, missing []image.Descriptor,
) (release func(), _ error) {
	lease := p.deps.Blobs.NewLease().AddImage(root)
	space := blobs.Want{Digest: digest.FromString("missing from " + root.String()), Size: p.spaceFor(missing)}
	unreserve, err := p.deps.Blobs.ReserveCached(ctx, space)
	if err != nil {
		lease.Release()
		return nil, errdefs.SpaceError(err)
	}
	unreserve() // each download makes its own reservation
	return lease.Release, nil
}

// obtain makes blob a part of the cache, as a client's request would. A layer in containerd's store stays there.
func (p *Puller) obtain(
	ctx context.Context, who access.Requester, name string, blob image.Descriptor, onProgress func(int64),
) error {
	c, err := p.OpenUpstream(ctx, who, name, blob.Digest)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, isArriving := c.(*blobReader); !isArriving {
		return nil
	}
	return transfers.AwaitContent(c, onProgress)
}

// claimSkipped starts proofs for the blobs of a private image that are already on this machine. Its client will
// probably skip them, and after its requests the node has no login.
func (p *Puller) claimSkipped(who access.Requester, ref upstream.Ref, documents []image.Descriptor) {
	if !p.deps.Restricted.Has(ref) || p.isUnreachable(ref) {
		return
	}
	blobs := slices.Clone(documents)
	for _, s := range p.storedPlatforms(documents) {
		blobs = append(blobs, p.listedBy(s.manifest)...)
	}
	for _, blob := range p.missingOf(ref, blobs) {
		isOtherPlatform := pulled.IsDocument(blob) && !(storedPlatform{manifest: blob}).isNative()
		if _, inContainerd := p.deps.Layers.Committed(blob.Digest); isOtherPlatform || !inContainerd && !p.HasLayer(blob) {
			continue
		}
		key := "skipped " + access.RequestKey(who, access.WithDigest(ref, blob.Digest))
		_, leave, err := p.startProof(key, func(ctx context.Context) error {
			err := p.obtain(transfers.WithBackground(ctx), who, ref.Name(), blob, func(int64) {})
			if err == nil && image.IsManifest(blob.MediaType) {
				p.claimSkipped(who, ref, p.listedBy(blob))
			}
			return err
		})
		if err == nil {
			leave()
		}
	}
}
