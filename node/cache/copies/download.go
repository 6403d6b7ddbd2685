package copies

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// A copy does not use the shared downloads of pulls. So it never turns to a registry, and no client or neighbour can
// join it: they see a blob only once it is stored, and then its origin decides.

// take carries out an order. It turns to all of its holders, because each may know other tags.
func (c *Copier) take(
	ctx context.Context, o copyOrder, makeSpace completion.MakeSpace, onProgress func(int64),
) (heldImage, error) {
	err, isHeld := site.ErrNoCopy, false
	var copied []copiedImage
	for _, holder := range o.Holders {
		if api.IsFull(err) {
			break
		}
		if holder == c.deps.Net.ID() {
			isHeld = true
			continue
		}
		dl := copyDownload{copier: c, holder: holder, onProgress: onProgress}
		var img copiedImage
		if img, err = c.askHolder(ctx, holder, o.Key); err == nil {
			dl.ref = img.ref
			err = dl.storeImage(ctx, img, makeSpace)
		}
		if err == nil {
			copied = append(copied, img)
		}
	}
	if copied != nil {
		c.deps.Signatures.CopyFromMembers(ctx, copied[0].ref.Repository(), copied[0].Root.Digest)
	} else if !isHeld {
		return heldImage{}, err
	}
	held, err := c.keep(ctx, o.Key, makeSpace)
	for _, img := range copied {
		held.tagSets = append(held.tagSets, img.TagSet)
	}
	return held, err
}

// keep makes the held image with this key independent of containerd. The kubelets may all remove it at the same time.
func (c *Copier) keep(ctx context.Context, key string, makeSpace completion.MakeSpace) (heldImage, error) {
	img, m, err := c.find(ctx, key)
	if err != nil {
		return heldImage{}, err
	}
	borrowed := c.borrowedLayers(m)
	var need int64
	for _, b := range borrowed {
		stored, _ := c.deps.Blobs.Stat(b.Digest) // 0 if it is missing
		need += b.Size - stored
	}
	if err := makeSpace(ctx, need, img.LastPull); err != nil {
		return heldImage{}, err
	}
	for _, b := range borrowed {
		if err := c.deps.Layers.Keep(ctx, b.Digest); err != nil {
			return heldImage{}, fmt.Errorf("copying a layer from containerd's store: %w", api.SpaceError(err))
		}
	}
	return heldImage{name: img.PulledAs.Name(), root: img.Root.Digest}, nil
}

// askHolder connects to holder, and returns its description of the image with this key.
func (c *Copier) askHolder(ctx context.Context, holder peer.ID, key string) (copiedImage, error) {
	sentAt := time.Now()
	b, err := c.deps.Site.QueryMember(ctx, holder, peers.OpSpread, peers.Encode(copiesRequest{Describe: key}))
	if err != nil {
		return copiedImage{}, err
	}
	d, err := peers.DecodeMessage[copyDescription](b)
	if err != nil {
		return copiedImage{}, err
	}
	ref, _ := upstream.ParseRef(d.Name) // validated
	ref.Tag = ""
	if copyKey(listing.ImageID{Repository: ref.Repository(), Digest: d.Root.Digest}, d.Manifest.Digest) != key {
		return copiedImage{}, fmt.Errorf("%w: the description of another image", api.ErrMalformed)
	}
	err = c.deps.Site.ConnectMember(ctx, holder)
	return copiedImage{copyDescription: d, ref: ref, holder: holder, sentAt: sentAt}, err
}

// CopyBlob copies one blob of ref's repository from the first member that sends it.
func (c *Copier) CopyBlob(
	ctx context.Context, ref upstream.Ref, blob image.Descriptor, onProgress func(int64),
) error {
	if err := c.awaitDownload(ctx, blob.Digest); err != nil || c.deps.Parts.MissingOf(ref, []image.Descriptor{blob}) == nil {
		return err
	}
	if !c.mayCopy(ref, blob.Digest) {
		return site.ErrNoCopy
	}
	for _, holder := range c.deps.Site.Members() {
		dl := copyDownload{copier: c, ref: ref, holder: holder, onProgress: onProgress}
		if err := dl.storeBlob(ctx, blob); err == nil || api.IsFull(err) {
			return err
		}
	}
	return fmt.Errorf("the node has no login, and %w", site.ErrNoCopy)
}

// A copyDownload copies blobs of one repository from one member.
type copyDownload struct {
	copier     *Copier
	ref        upstream.Ref
	holder     peer.ID
	onProgress func(int64)
}

// storeImage stores the missing blobs of img, and then its records. After a crash, the blobs are garbage.
func (dl copyDownload) storeImage(ctx context.Context, img copiedImage, makeSpace completion.MakeSpace) error {
	c := dl.copier
	if !c.mayCopy(dl.ref, img.Root.Digest) || !c.mayCopy(dl.ref, img.Manifest.Digest) || c.isThisMachine(ctx, dl.ref) {
		return errors.New("this node does not keep that image")
	}
	if c.isRemoved(img) {
		return errRemoved
	}
	lease := c.deps.Blobs.NewLease()
	defer lease.Release()
	storeAll := func(all ...image.Descriptor) error {
		lease.Add(pulled.Digests(all)...)
		missing := slices.DeleteFunc(all, func(b image.Descriptor) bool {
			return image.IsForeign(b.MediaType) || c.deps.Site.HasForCopy(dl.ref.Repository(), b.Digest, b.Size)
		})
		for i, blob := range missing { // pulls may take the space meanwhile
			if err := makeSpace(ctx, c.deps.Parts.SpaceFor(missing[i:]), img.timeOf(c.deps.Clock, img.Age)); err != nil {
				return err
			}
			if err := dl.storeBlob(ctx, blob); err != nil {
				return fmt.Errorf("copying %s: %w", blob.Digest, err)
			}
		}
		return nil
	}
	if err := storeAll(img.Root, img.Manifest); err != nil {
		return err
	}
	if err := storeAll(c.deps.Pulled.ListedBy(img.Manifest)...); err != nil {
		return err
	}
	for b := range c.deps.Parts.MetadataOf(img.Root) {
		if !slices.Contains(img.Metadata, b.Digest) || !c.mayCopy(dl.ref, b.Digest) {
			continue
		}
		if err := storeAll(b); err != nil {
			return err
		}
	}
	return c.recordCopy(img)
}

// storeBlob stores blob with the holder's origin. If its bytes are on this machine, it takes only the origin.
func (dl copyDownload) storeBlob(ctx context.Context, blob image.Descriptor) error {
	c := dl.copier
	if blob.Size == 0 {
		if err := c.deps.Blobs.Put(ctx, blob.Digest, 0, bytes.NewReader(nil)); err != nil {
			return err
		}
		public := access.Origin{Source: access.FromRegistry, Scope: access.Public}
		return c.deps.Transfers.Origins.AddUnsynced(blob.Digest, public)
	}
	var from int64
	if c.deps.Puller.HasBytes(blob) && !pulled.IsDocument(blob) {
		from = blob.Size
	}
	origin, err := c.deps.Site.Copy(ctx, dl.holder, dl.ref.Repository(), blob, from, func(r io.ReadCloser) (err error) {
		switch {
		case from == 0:
			body := io.TeeReader(c.deps.Transfers.PullList.Yielding(r), transfers.ProgressWriter(dl.onProgress))
			err = seed.PutCached(ctx, c.deps.Blobs, blob.Digest, blob.Size, body)
		case !c.deps.Puller.HasLayer(blob):
			err = c.deps.Layers.Link(blob.Digest, blob.Size)
		}
		return api.SpaceError(err)
	})
	if err != nil {
		return err
	}
	return c.deps.Transfers.Origins.Add(blob.Digest, origin)
}
