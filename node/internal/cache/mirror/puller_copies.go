package mirror

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/release/images"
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
	return p.deps.Registries != nil && !p.deps.Registries.IsPrivate(ref) && p.deps.Grants.BlockOf(ref.Name(), d) == nil &&
		p.tags.memory.get(imageName(ref, d)).imageBan() == nil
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
func (p *Puller) describeCopy(img CachedImage, manifest digest.Digest) copyDescription {
	now, ref := p.deps.Clock.Now(), img.pulledAs
	d := copyDescription{
		Name:       ref.Name(),
		Renamed:    p.deps.Machine.Renamed(img.Repository),
		Root:       img.Root,
		Age:        copyAge(now, img.LastPull),
		Restricted: p.deps.Restricted.Has(ref),
	}
	for _, m := range append(p.listedBy(img.Root), img.Root) {
		if m.Digest == manifest {
			d.Manifest = images.PartOf(m).Descriptor()
		}
	}
	for _, ref.Tag = range img.Tags[:min(len(img.Tags), maxMemberTags)] {
		rec, r := p.tags.recallWaived(ref)
		said := p.tags.responseOf(rec, r)
		if said.Root == nil || said.Root.Digest != img.Root.Digest {
			continue
		}
		isOpen := !d.Restricted && p.tags.isOpen(ref, *rec)
		d.Tags = append(d.Tags, copiedTag{Tag: ref.Tag, Age: said.Age, Slack: said.Slack, Anonymous: isOpen})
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
		if err := p.deps.Grants.addAt(img.Name, d, usedAt); err != nil {
			return err
		}
	}
	if img.Renamed == p.deps.Machine.Renamed(img.ref.Repository()) { // or the tags stand for other images there
		for _, t := range img.Tags {
			p.recordCopiedTag(img, t)
		}
	}
	return nil
}

// recordCopiedTag adds t to the memory of tags, unless that has a newer answer.
func (p *Puller) recordCopiedTag(img copiedImage, t copiedTag) {
	ref, rec := img.ref, TagRecord{Root: img.Root, Checked: img.timeOf(p.deps.Clock, t.Age), Anonymous: t.Anonymous}
	ref.Tag, rec.FromMember, rec.Waived = t.Tag, img.holder.String(), !t.Anonymous
	rec.Slack = time.Duration(t.Slack) * time.Millisecond
	p.tags.memory.change(canonicalTag(ref), func(a *answer) { a.hearImage(rec, p.deps.Clock.Now()) })
	p.tags.cache(ref, rec)
}
