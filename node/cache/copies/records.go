package copies

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// A copiedImage is a holder's description of an image.
type copiedImage struct {
	copyDescription
	ref    upstream.Ref // the repository
	holder peer.ID
	sentAt time.Time // when the holder was asked, as a result of time.Now
}

// timeOf turns an age into a time. It counts from the request, so that a delay makes nothing look newer.
func (img copiedImage) timeOf(c clock.Source, age int64) time.Time {
	return c.At(img.sentAt).Add(-time.Duration(age) * time.Millisecond).UTC()
}

// mayCopy reports whether neither this node's settings nor a registry's refusal keep d from moving between members.
func (c *Copier) mayCopy(ref upstream.Ref, d digest.Digest) bool {
	return c.deps.Registries != nil && !c.deps.Registries.IsPrivate(ref) && c.deps.Pulled.BlockOf(ref.Name(), d) == nil &&
		!c.deps.Tags.IsBanned(ref, d)
}

// isThisMachine reports whether ref means another registry on each machine.
func (c *Copier) isThisMachine(ctx context.Context, ref upstream.Ref) bool {
	return c.deps.Registries != nil && c.deps.Registries.IsThisMachine(ctx, ref)
}

// awaitDownload waits until no download of d runs, such as that of an early start.
func (c *Copier) awaitDownload(ctx context.Context, d digest.Digest) error {
	unlock, err := c.deps.Transfers.BlobLock.Lock(ctx, d.String())
	if err == nil {
		unlock()
	}
	return err
}

// describeCopy describes the platform of img that has this manifest.
func (c *Copier) describeCopy(img listing.CachedImage, manifest digest.Digest) copyDescription {
	now, ref := c.deps.Clock.Now(), img.PulledAs
	d := copyDescription{
		Name:       ref.Name(),
		Renamed:    c.deps.Tags.Renamed(ref),
		Root:       img.Root,
		Age:        copyAge(now, img.LastPull),
		Restricted: c.deps.Restricted.Has(ref),
		TagSet:     tagSetOf(img),
	}
	for _, m := range append(c.deps.Pulled.ListedBy(img.Root), img.Root) {
		if m.Digest == manifest {
			d.Manifest = seed.PartOf(m).Descriptor()
		}
	}
	for _, ref.Tag = range img.Tags[:min(len(img.Tags), maxCopyTags)] {
		if t, ok := c.deps.Tags.Describe(ref, img.Root.Digest); ok {
			t.Anonymous = t.Anonymous && !d.Restricted
			if len(d.Tags) < listing.MaxMemberTags && !t.Unverified {
				d.Tags = append(d.Tags, t)
			} else {
				d.MoreTags = append(d.MoreTags, t)
			}
		}
	}
	for b := range c.deps.Parts.MetadataOf(img.Root) {
		if c.deps.Site.HasForCopy(img.Repository, b.Digest, b.Size) {
			d.Metadata = append(d.Metadata, b.Digest)
		}
	}
	return d
}

// recordCopy lists img among the cached images. It gets the holder's time of use, because a copy is not a use.
func (c *Copier) recordCopy(img copiedImage) error {
	if img.Restricted {
		if err := c.deps.Restricted.Add(img.ref); err != nil {
			return err
		}
	}
	usedAt := img.timeOf(c.deps.Clock, img.Age)
	for _, d := range []image.Descriptor{img.Root, img.Manifest} {
		if c.deps.LocalImages.LastAccess(d.Digest, time.Time{}).Before(usedAt) {
			c.deps.LocalImages.TouchAt(d.Digest, usedAt)
		}
		if err := c.deps.Pulled.AddAt(img.Name, d, usedAt); err != nil {
			return err
		}
	}
	c.recordTags(img)
	return nil
}

// recordTags takes the tags of img, except those that the user has removed here since the registry confirmed them.
func (c *Copier) recordTags(img copiedImage) {
	removedAt := map[string]time.Time{}
	for _, name := range c.deps.Names() {
		if name.Use.State == transfers.NameRemoved {
			removedAt[name.Name] = name.At
		}
	}
	for _, t := range slices.Concat(img.Tags, img.MoreTags) {
		if at := img.timeOf(c.deps.Clock, t.Age); at.After(removedAt[img.ref.Repository()+":"+t.Tag]) {
			c.deps.Tags.AddCopy(img.ref, img.Renamed, t, img.Root, img.holder, at)
		}
	}
}

var errRemoved = errors.New("the image was removed here")

// isRemoved reports whether the user has removed img from this node since its last use.
func (c *Copier) isRemoved(img copiedImage) bool {
	id := listing.ImageID{Repository: img.ref.Repository(), Digest: img.Root.Digest}
	return !c.deps.Pulled.IsRecorded(img.Name, img.Root.Digest) &&
		c.lastTimes(transfers.NameRemoved)[id].After(img.timeOf(c.deps.Clock, img.Age))
}
