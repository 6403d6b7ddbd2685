package images

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Signatures, SBOMs and attestations travel with their image, as releases of their own
// beside it. What was pushed to the image's repository and has it, or a manifest in it, as
// its subject is listed in an index under the tag image.ReferrersTag, where clients look
// when a registry does not tell; and the tags by which cosign finds its own are released
// as they are. That goes on with what refers to these.
//
//	me/app:1.0                sha256:aa…
//	me/app:sha256-aa…         an index of what refers to it
//	me/app:sha256-aa….sig     what cosign pushed there
//
// They are released before the image is, the last in a chain first: whoever has a log as
// far as an image has the lists of that moment, and can tell that there are no others.

// Bounds of a list: the newest are in it.
const (
	maxReferrers     = 1000
	maxReferrerBytes = image.MaxManifest - 64<<10 // of their manifests, whose annotations the list repeats
	referrerBytes    = 512                        // of an entry without annotations, at most
)

// Pushed is the local registry, as far as it knows what belongs to an image.
type Pushed interface {
	// Attached gives what was pushed to a repository, "me/app", and refers to a digest.
	Attached(name string, subject digest.Digest) (Attached, error)
	// Left are those of a list whose manifests were not deleted from a repository.
	Left(name string, list []image.Descriptor) ([]image.Descriptor, error)
}

// Attached is what was pushed beside an image.
type Attached struct {
	Referrers []image.Descriptor // as an index lists them, the oldest first
	Tags      []Tagged           // by which cosign finds what belongs to the image
	// Deleted tells that manifests were deleted from the repository: a list that was
	// released before may have some of them.
	Deleted bool
}

// Tagged is a manifest under a tag.
type Tagged struct {
	Tag  string
	Root image.Descriptor
}

// attachment is a release beside an image.
type attachment struct {
	Tagged
	img       *image.Image
	referrers int  // manifests that refer to what it is beside
	existed   bool // the log says so already
}

// PublishReferrers releases what was pushed to a repository of this node's author, "me/app",
// and refers to a digest, if that is in an image which was released there: else it goes with
// the image.
func (p *Publisher) PublishReferrers(ctx context.Context, name string, subject digest.Digest) error {
	ref, err := p.ownRef(name + ":" + image.ReferrersTag(subject))
	if err != nil || p.deps.Pushed == nil {
		return err
	}
	defer p.deps.Blobs.Lease()()
	var announcing sync.WaitGroup
	defer announcing.Wait()
	p.referrersMu.Lock()
	defer p.referrersMu.Unlock()
	if covered, err := p.isManifestReleased(ctx, ref, subject); err != nil || !covered {
		return err
	}
	_, err = p.releaseAttached(ctx, ref, referrerSources{}, []digest.Digest{subject}, &announcing)
	return err
}

// isManifestReleased reports whether a manifest is in an image that was released in a repository.
func (p *Publisher) isManifestReleased(ctx context.Context, ref image.Ref, d digest.Digest) (bool, error) {
	for _, ih := range p.deps.Seeder.Inventory.WithBlob(d) {
		hold, ok := p.deps.Seeder.Inventory.Complete(ih)
		if !ok {
			continue
		}
		released, err := p.deps.Catalog.IsReleased(ctx, ref.Name()+"@"+hold.Map.Image.Digest.String())
		if released || err != nil {
			return released, err
		}
	}
	return false, nil
}

// releaseAttached releases what was pushed to the repository of ref, or is in other sources,
// and refers to manifests or to what refers to them. It gives how much that is, in all. The
// caller holds attaching, and waits for the announcements.
func (p *Publisher) releaseAttached(ctx context.Context, ref image.Ref, others referrerSources, subjects []digest.Digest, announcing *sync.WaitGroup) (n int, err error) {
	var all []attachment // each after what it belongs to
	seen := map[digest.Digest]bool{}
	for len(subjects) > 0 {
		subject := subjects[0]
		subjects = subjects[1:]
		if seen[subject] {
			continue
		}
		seen[subject] = true
		more, err := p.attachedTo(ctx, ref, others, subject)
		if err != nil {
			return 0, fmt.Errorf("reading the referrers of %s: %w", subject, err)
		}
		for _, a := range more {
			subjects = append(subjects, documentsOf(a.img)...)
		}
		all = append(all, more...)
	}
	for _, a := range slices.Backward(all) {
		n += a.referrers
		if a.existed {
			continue
		}
		r := ref
		r.Tag = a.Tag
		if err := p.releaseOne(ctx, r, a.img, announcing); err != nil {
			return 0, fmt.Errorf("publishing %s: %w", r, err)
		}
	}
	return n, nil
}

// releaseOne releases an image whose documents were read.
func (p *Publisher) releaseOne(ctx context.Context, ref image.Ref, img *image.Image, announcing *sync.WaitGroup) error {
	d, mapDigest, err := p.deriveTorrents(ctx, img, transfers.Reporter(nil))
	if err != nil {
		return err
	}
	proved, _, err := p.release(ctx, ref, releaseOf(PublishRequest{}, ref, img, d, mapDigest, p.deps.Clock.Now()))
	if err != nil {
		return fmt.Errorf("signing the release: %w", errdefs.SpaceError(err))
	}
	p.deps.Seeder.RegisterSigned(ctx, d.Map, mapDigest)
	announcing.Go(func() { p.deps.Seeder.Announce(ctx, d.Infohash, d.Map, proved) })
	return nil
}

// attachedTo gives the releases that a manifest is to have beside it.
func (p *Publisher) attachedTo(ctx context.Context, ref image.Ref, others referrerSources, subject digest.Digest) ([]attachment, error) {
	pushed, err := p.collectReferrers(ctx, ref, others, subject)
	if err != nil {
		return nil, err
	}
	var all []attachment
	for _, t := range pushed.Tags {
		img, err := image.Walk(ctx, t.Root, p.deps.Seeder.ReadDocument)
		if err != nil {
			p.log.Warn("something pushed beside an image was not published with it", "tag", t.Tag, "err", err)
			continue
		}
		all = append(all, attachment{Tagged: t, img: img, referrers: 1, existed: p.isReleased(ctx, ref.Repo, t)})
	}
	if len(pushed.Referrers) == 0 && !pushed.Deleted {
		return all, nil
	}
	l, err := p.buildReferrersIndex(ctx, ref, subject, pushed.Referrers)
	if err != nil || l.Root.Digest == "" {
		return all, err
	}
	if l.img, err = image.Walk(ctx, l.Root, p.deps.Seeder.ReadDocument); err != nil {
		return nil, err
	}
	return append(all, l), nil
}

// documentsOf are the manifests and indexes of an image.
func documentsOf(img *image.Image) (all []digest.Digest) {
	for _, b := range img.Blobs {
		if b.Role == image.RoleIndex || b.Role == image.RoleManifest {
			all = append(all, b.Digest)
		}
	}
	return all
}

// isReleased reports whether this author's latest word on a tag is that image, which is
// held here.
func (p *Publisher) isReleased(ctx context.Context, repo string, t Tagged) bool {
	rec, err := p.deps.Catalog.Resolve(ctx, p.deps.Me.ID, repo, t.Tag)
	return err == nil && rec.Revoked == "" && rec.Digest == t.Root.Digest && len(p.deps.Seeder.Inventory.WithBlob(rec.Digest)) > 0
}

// buildReferrersIndex gives the index of what refers to a manifest: what an earlier one has and was not
// deleted since, though its push may be gone, and what was pushed. Where there never was
// any, it has no root.
func (p *Publisher) buildReferrersIndex(ctx context.Context, ref image.Ref, subject digest.Digest, pushed []image.Descriptor) (attachment, error) {
	l := attachment{Tagged: Tagged{Tag: image.ReferrersTag(subject)}}
	last, had := p.lastReferrersIndex(ctx, ref.Repo, l.Tag)
	all, err := p.deps.Pushed.Left(ref.Name(), had)
	if err != nil {
		return l, err
	}
	for _, d := range pushed {
		if slices.ContainsFunc(all, func(b image.Descriptor) bool { return b.Digest == d.Digest }) {
			continue
		}
		if _, err := image.Walk(ctx, d, p.deps.Seeder.ReadDocument); ctx.Err() != nil {
			return l, context.Cause(ctx)
		} else if err != nil {
			p.log.Warn("a referrer of an image was not published with it", "digest", d.Digest, "subject", subject, "err", err)
			continue
		}
		all = append(all, d)
	}
	if newest := newestOf(all); len(newest) < len(all) {
		p.log.Warn("only the newest referrers of an image were published with it", "subject", subject, "of", len(all), "published", len(newest))
		all = newest
	}
	l.referrers = len(all)
	if sameList(all, had) && (last.Digest == "" || len(p.deps.Seeder.Inventory.WithBlob(last.Digest)) > 0) {
		l.Root, l.existed = last, true
		return l, nil
	}
	b, err := json.Marshal(ocispec.Index{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: all,
	})
	if err != nil {
		return l, err
	}
	d, err := p.deps.Seeder.PutBytes(ctx, b)
	l.Root = image.Descriptor{MediaType: ocispec.MediaTypeImageIndex, Digest: d, Size: int64(len(b))}
	return l, err
}

// lastReferrersIndex is the index that was released last, and what it has.
func (p *Publisher) lastReferrersIndex(ctx context.Context, repo, tag string) (image.Descriptor, []image.Descriptor) {
	rec, err := p.deps.Catalog.Resolve(ctx, p.deps.Me.ID, repo, tag)
	if err != nil || rec.Revoked != "" || !image.IsIndex(rec.MediaType) {
		return image.Descriptor{}, nil
	}
	b, err := p.deps.Seeder.ReadBlob(rec.Digest, image.MaxManifest)
	if err != nil {
		p.log.Warn("the last list of an image's referrers is missing", "tag", tag, "err", err)
		return image.Descriptor{}, nil
	}
	doc, err := image.Parse(rec.MediaType, b)
	if err != nil {
		return image.Descriptor{}, nil
	}
	return image.Descriptor{MediaType: rec.MediaType, Digest: rec.Digest, Size: int64(len(b))}, doc.Manifests
}

// newestOf are the last of a list that fit into one index.
func newestOf(all []image.Descriptor) []image.Descriptor {
	budget := int64(maxReferrerBytes)
	for i, d := range slices.Backward(all) {
		if budget -= d.Size + referrerBytes; budget < 0 || len(all)-i > maxReferrers {
			return all[i+1:]
		}
	}
	return all
}

func sameList(a, b []image.Descriptor) bool {
	return slices.EqualFunc(a, b, func(a, b image.Descriptor) bool { return a.Digest == b.Digest })
}
