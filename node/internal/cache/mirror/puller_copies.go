package mirror

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/cache/listing"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/release/seed"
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
func (p *Puller) mayCopy(ref upstream.Ref, d digest.Digest) bool {
	return p.deps.Registries != nil && !p.deps.Registries.IsPrivate(ref) && p.deps.Pulled.BlockOf(ref.Name(), d) == nil &&
		!p.tags.IsBanned(ref, d)
}

// IsThisMachine reports whether ref means another registry on each machine.
func (p *Puller) IsThisMachine(ctx context.Context, ref upstream.Ref) bool {
	return p.deps.Registries != nil && p.deps.Registries.IsThisMachine(ctx, ref)
}

// awaitDownload waits until no download of d runs, such as that of an early start.
func (p *Puller) awaitDownload(ctx context.Context, d digest.Digest) error {
	unlock, err := p.deps.Transfers.BlobLock.Lock(ctx, d.String())
	if err == nil {
		unlock()
	}
	return err
}

// describeCopy describes the platform of img that has this manifest.
func (p *Puller) describeCopy(img listing.CachedImage, manifest digest.Digest) copyDescription {
	now, ref := p.deps.Clock.Now(), img.PulledAs
	d := copyDescription{
		Name:       ref.Name(),
		Renamed:    p.tags.Renamed(ref),
		Root:       img.Root,
		Age:        copyAge(now, img.LastPull),
		Restricted: p.deps.Restricted.Has(ref),
		TagSet:     tagSetOf(img),
	}
	for _, m := range append(p.listedBy(img.Root), img.Root) {
		if m.Digest == manifest {
			d.Manifest = seed.PartOf(m).Descriptor()
		}
	}
	for _, ref.Tag = range img.Tags[:min(len(img.Tags), maxCopyTags)] {
		if t, ok := p.tags.Describe(ref, img.Root.Digest); ok {
			t.Anonymous = t.Anonymous && !d.Restricted
			if len(d.Tags) < listing.MaxMemberTags && !t.Unverified {
				d.Tags = append(d.Tags, t)
			} else {
				d.MoreTags = append(d.MoreTags, t)
			}
		}
	}
	for b := range p.metadataOf(img.Root) {
		if p.deps.Site.HasForCopy(img.Repository, b.Digest, b.Size) {
			d.Metadata = append(d.Metadata, b.Digest)
		}
	}
	return d
}

// recordCopy lists img among the cached images. It gets the holder's time of use, because a copy is not a use.
func (p *Puller) recordCopy(img copiedImage) error {
	if img.Restricted {
		if err := p.deps.Restricted.Add(img.ref); err != nil {
			return err
		}
	}
	usedAt := img.timeOf(p.deps.Clock, img.Age)
	for _, d := range []image.Descriptor{img.Root, img.Manifest} {
		if p.deps.Seeder.LastAccess(d.Digest, time.Time{}).Before(usedAt) {
			p.deps.Seeder.TouchAt(d.Digest, usedAt)
		}
		if err := p.deps.Pulled.AddAt(img.Name, d, usedAt); err != nil {
			return err
		}
	}
	if img.Renamed == p.tags.Renamed(img.ref) { // or the tags stand for other images there
		for _, t := range slices.Concat(img.Tags, img.MoreTags) {
			p.tags.AddCopy(img.ref, t, img.Root, img.holder, img.timeOf(p.deps.Clock, t.Age))
		}
	}
	return nil
}
