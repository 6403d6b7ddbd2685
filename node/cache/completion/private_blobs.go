package completion

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// claimSkipped starts proofs for the blobs of a private image that are already on this machine. Its client will
// probably skip them, and after its requests the node has no login.
func (c *Completer) claimSkipped(who access.Requester, ref upstream.Ref, documents []image.Descriptor) {
	if !c.deps.Restricted.Has(ref) || c.deps.Tags.IsUnreachable(ref) {
		return
	}
	blobs := slices.Clone(documents)
	for _, s := range c.deps.Parts.storedPlatforms(documents) {
		blobs = append(blobs, c.deps.Pulled.ListedBy(s.manifest)...)
	}
	for _, blob := range c.deps.Parts.MissingOf(ref, blobs) {
		isOtherPlatform := pulled.IsDocument(blob) && !(storedPlatform{manifest: blob}).isNative()
		_, inContainerd := c.deps.Layers.Committed(blob.Digest)
		if isOtherPlatform || (!inContainerd && !c.deps.Puller.HasLayer(blob)) {
			continue
		}
		key := "skipped " + access.RequestKey(who, access.WithDigest(ref, blob.Digest))
		c.deps.Puller.ProveInBackground(key, func(ctx context.Context) error {
			err := c.deps.Puller.Obtain(transfers.WithBackground(ctx), who, ref.Name(), blob, func(int64) {})
			if err == nil && image.IsManifest(blob.MediaType) {
				c.claimSkipped(who, ref, c.deps.Pulled.ListedBy(blob))
			}
			return err
		})
	}
}
