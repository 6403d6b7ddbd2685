package publish

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/author/signing"
	"github.com/dockchains/dockchain/node/internal/release/fetch"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Signatures, SBOMs and attestations are published with their image, as separate releases. The referrers of each
// manifest are listed in an index under the tag image.ReferrersTag, the OCI fallback for registries without the
// referrers API. cosign's tags are released unchanged. Referrers of referrers are handled the same way.
//
//	me/app:1.0                sha256:aa…
//	me/app:sha256-aa…         an index of the image's referrers
//	me/app:sha256-aa….sig     the signatures that cosign pushed
//
// Referrers are released before their subject. A node that has the log up to an image therefore knows all referrers
// that the image had at that time.

// Limits of the OCI index that lists an image's referrers, such as signatures. Only the newest that fit are listed.
const (
	maxReferrers     = 1000
	maxReferrerBytes = image.MaxManifest - 64<<10 // total size of listed manifests, whose annotations are copied
	referrerBytes    = 512                        // maximum bytes of an OCI index entry without annotations
)

// Pushed finds an image's referrers in the local registry.
type Pushed interface {
	// Attached returns the referrers of subject that were pushed to the repository name, such as "me/app".
	Attached(name string, subject digest.Digest) (Attached, error)
	// Left returns list without the manifests that were deleted from the repository.
	Left(name string, list []image.Descriptor) ([]image.Descriptor, error)
}

// Attached holds the referrers of an image, such as signatures and SBOMs.
type Attached struct {
	Referrers []image.Descriptor // OCI referrers, oldest first
	Tags      []Tagged           // cosign's tags for the image, such as sha256-….sig
	// Deleted is set if manifests were deleted from the repository, so a previously released referrers index may be
	// stale.
	Deleted bool
}

// Tagged is a manifest under a tag.
type Tagged struct {
	Tag  string
	Root image.Descriptor
}

// An attachment is a referrers index or a cosign tag that is released together with an image.
type attachment struct {
	Tagged
	img       *image.Image
	referrers int  // number of referrers in the attachment
	existed   bool // the author's log already has a release of this attachment
}

// PublishReferrers releases the referrers of subject that were pushed to name, such as "me/app". If subject is not yet
// part of an image released there, it does nothing: publishing the image will include them.
func (p *Publisher) PublishReferrers(ctx context.Context, name string, subject digest.Digest) error {
	ref, err := p.ownRef(name + ":" + image.ReferrersTag(subject))
	if err != nil || p.deps.Pushed == nil {
		return err
	}
	p.referrersMu.Lock() // waits for a publish that may have missed the referrer
	covered, err := p.isManifestReleased(ctx, ref, subject)
	p.referrersMu.Unlock()
	if err != nil || !covered {
		return err
	}
	pub, err := p.begin(ctx, []image.Ref{ref}, signing.SignOptions{}, transfers.Reporter(nil))
	if err != nil {
		return err
	}
	defer pub.close()
	_, err = p.commitWithReferrers(ctx, pub, referrerSources{}, []digest.Digest{subject}, func() error { return nil })
	if err == nil {
		pub.announce(ctx)
	}
	return err
}

// commitWithReferrers adds the referrers of subjects to pub, calls addRest, and commits. It returns their number.
func (p *Publisher) commitWithReferrers(
	ctx context.Context, pub *publication, others referrerSources, subjects []digest.Digest, addRest func() error,
) (n int, err error) {
	p.referrersMu.Lock()
	defer p.referrersMu.Unlock()
	for _, ref := range pub.repositories() {
		added, err := p.addAttached(ctx, pub, ref, others, subjects)
		if err != nil {
			return 0, err
		}
		n = max(n, added)
	}
	if err := addRest(); err != nil {
		return 0, err
	}
	return n, pub.commit(ctx)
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

// addAttached adds the referrers of subjects to pub, and their referrers in turn. It collects them from ref's
// repository and the other given sources, and returns their number.
func (p *Publisher) addAttached(
	ctx context.Context, pub *publication, ref image.Ref, others referrerSources, subjects []digest.Digest,
) (n int, err error) {
	if p.deps.Pushed == nil {
		return 0, nil
	}
	var all []attachment // each follows its subject
	seen := map[digest.Digest]bool{}
	for len(subjects) > 0 {
		subject := subjects[0]
		subjects = subjects[1:]
		if seen[subject] {
			continue
		}
		seen[subject] = true
		more, err := p.attachedTo(ctx, pub, ref, others, subject)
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
		pub.addContent(a.img) // a new keeper may lack it
		if a.existed {
			continue
		}
		r := ref
		r.Tag = a.Tag
		d, mapDigest, err := p.deps.Seeder.StoreTorrents(ctx, pub.lease, a.img, transfers.Reporter(nil))
		if err != nil {
			return 0, fmt.Errorf("publishing %s: %w", r, err)
		}
		pub.addRelease(ctx, releaseOf(PublishRequest{}, r, a.img, d, mapDigest, p.deps.Clock.Now()), d)
	}
	return n, nil
}

// referrersFetchTimeout is how long the download of an index of referrers may go without progress.
const referrersFetchTimeout = 5 * time.Second

// fetchReferrersIndex downloads the list of subject's referrers that another machine has released, if there is one.
// The next list would drop them otherwise.
func (p *Publisher) fetchReferrersIndex(ctx context.Context, pub *publication, repo string, subject digest.Digest) {
	rec, err := p.deps.Catalog.Resolve(ctx, p.deps.Me.ID, repo, image.ReferrersTag(subject))
	if err != nil || rec.Revoked != "" || pub.keeper == nil || p.deps.Seeder.Inventory.HasComplete(rec.Infohash) {
		return
	}
	ih, _ := metainfo.ParseInfohash(rec.Infohash) // the ledger has checked it
	link := metainfo.Magnet{Infohash: ih, Author: string(rec.Author), Addrs: []string{pub.keeper.Address}}
	pub.lease.AddImage(rec.Digest)
	req := fetch.FetchRequest{Target: link.String(), Timeout: referrersFetchTimeout}
	_, _ = p.deps.Fetcher.FetchReleased(ctx, req, fetch.ApproveAll, nil) // lastReferrersIndex warns
}

// attachedTo returns the cosign tags and the OCI referrers index to release with the manifest subject. It collects
// them from ref's repository and from the sources in others.
func (p *Publisher) attachedTo(
	ctx context.Context, pub *publication, ref image.Ref, others referrerSources, subject digest.Digest,
) ([]attachment, error) {
	lease := pub.lease
	pushed, err := p.collectReferrers(ctx, lease, ref, others, subject)
	if err != nil {
		return nil, err
	}
	var all []attachment
	for _, t := range pushed.Tags {
		img, err := image.Walk(ctx, t.Root, p.deps.Seeder.ReadDocument)
		if err != nil {
			p.log.Warn("a tag attached to an image was not published with it", "tag", t.Tag, "err", err)
			continue
		}
		all = append(all, attachment{Tagged: t, img: img, referrers: 1, existed: p.isReleased(ctx, ref.Repo, t)})
	}
	if len(pushed.Referrers) == 0 && !pushed.Deleted {
		return all, nil
	}
	p.fetchReferrersIndex(ctx, pub, ref.Repo, subject)
	l, err := p.buildReferrersIndex(ctx, lease, ref, subject, pushed.Referrers)
	if err != nil || l.Root.Digest == "" {
		return all, err
	}
	if l.img, err = image.Walk(ctx, l.Root, p.deps.Seeder.ReadDocument); err != nil {
		return nil, err
	}
	return append(all, l), nil
}

// documentsOf returns the digests of an image's manifests and indexes.
func documentsOf(img *image.Image) (all []digest.Digest) {
	for _, b := range img.Blobs {
		if b.Role == image.RoleIndex || b.Role == image.RoleManifest {
			all = append(all, b.Digest)
		}
	}
	return all
}

// isReleased reports whether this author's latest release of t.Tag is t.Root, is not revoked, and is stored locally.
func (p *Publisher) isReleased(ctx context.Context, repo string, t Tagged) bool {
	rec, err := p.deps.Catalog.Resolve(ctx, p.deps.Me.ID, repo, t.Tag)
	return err == nil && rec.Revoked == "" && rec.Digest == t.Root.Digest && len(p.deps.Seeder.Inventory.WithBlob(rec.Digest)) > 0
}

// buildReferrersIndex builds the OCI index that lists the referrers of subject. It keeps the previous index's entries
// unless they were explicitly deleted, even if the local registry no longer has them, and appends pushed. The result's
// Root is empty if subject never had referrers.
func (p *Publisher) buildReferrersIndex(
	ctx context.Context, lease *blobs.Lease, ref image.Ref, subject digest.Digest, pushed []image.Descriptor,
) (attachment, error) {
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
		p.log.Warn("only the newest referrers of an image were published with it",
			"subject", subject, "of", len(all), "published", len(newest))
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
	lease.AddImage(digest.FromBytes(b))
	d, err := p.deps.Seeder.PutBytes(ctx, b)
	l.Root = image.Descriptor{MediaType: ocispec.MediaTypeImageIndex, Digest: d, Size: int64(len(b))}
	return l, err
}

// lastReferrersIndex returns the latest index released under tag and its entries, or zero values.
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

// newestOf returns as many descriptors from the end of all as fit into one OCI index of an image's referrers, such as
// signatures.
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
