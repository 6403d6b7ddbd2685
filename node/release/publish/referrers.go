package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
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

// Limits of the OCI index that lists an image's referrers, such as signatures. See trimReferrers.
const (
	maxReferrers     = 1000
	maxReferrerBytes = image.MaxManifest - 64<<10 // total size of listed manifests, whose annotations are copied
	referrerBytes    = 512                        // maximum bytes of an OCI index entry without annotations
)

// Pushed finds images and their referrers in the local registry.
type Pushed interface {
	signing.LocalRegistry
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
	// PublishOnPush is set if the repository is configured to release whatever is pushed to it.
	PublishOnPush bool
	// HasSubject is set if the image itself was pushed to the repository.
	HasSubject bool
}

// hasCosign reports whether cosign has made any of a.
func (a Attached) hasCosign() bool {
	return len(a.Tags) > 0 || slices.ContainsFunc(a.Referrers, func(d image.Descriptor) bool {
		return strings.HasPrefix(d.ArtifactType, "application/vnd.dev.sigstore.") ||
			strings.HasPrefix(d.ArtifactType, "application/vnd.dev.cosign.")
	})
}

// Tagged is a signature, attestation or SBOM that cosign has attached to an image by a tag, such as sha256-HEX.sig.
type Tagged struct {
	Tag  string
	Root image.Descriptor
	// Ancestor is the manifest that the tag had before a client changed it into Root, or "". Only the difference
	// between the two is applied to the tag's release, so signatures from other machines stay.
	Ancestor digest.Digest
	// MarkPublished records that Root is published, by making it its own Ancestor. That keeps the same changes from
	// being applied again. It may be nil.
	MarkPublished func() error `json:"-"`
}

func (t Tagged) isPublished() bool { return t.Ancestor == t.Root.Digest }

// An attachment is a referrers index or a cosign tag that is released together with an image.
type attachment struct {
	Tagged
	img       *image.Image
	referrers int           // number of referrers in the attachment
	base      digest.Digest // the tag's valid release, which this one includes; "" if there is none
}

// PublishReferrers releases the referrers of subject that were pushed to name, such as "me/app". If subject is not yet
// part of an image released there, it normally does nothing: publishing the image will include them.
//
// The exception is what cosign pushes to a repository that publishes on push. Its subject may be in a release that this
// node lacks, or in another repository, so no publish of the image may follow. With a keeper, PublishReferrers offers
// such referrers at once, and the keeper decides whether it takes them without their image. Without a keeper, it
// releases them at once, unless the image was pushed to this repository too.
func (p *Publisher) PublishReferrers(
	ctx context.Context, name string, subject digest.Digest, opts api.Way,
) error {
	ref, err := p.ownRef(name + ":" + image.ReferrersTag(subject))
	if err != nil || p.deps.Pushed == nil {
		return err
	}
	p.referrersMu.Lock() // waits for a publish that may have missed the referrer
	covered, err := p.isManifestReleased(ctx, ref, subject)
	p.referrersMu.Unlock()
	if err != nil {
		return err
	}
	if covered {
		return p.releaseReferrers(ctx, ref, subject, opts)
	}
	pushed, err := p.deps.Pushed.Attached(ref.Name(), subject)
	publishesOnPush := pushed.PublishOnPush || p.deps.Gateway.Match(ref.Repo)
	if err != nil || !publishesOnPush || !pushed.hasCosign() {
		return err
	}
	if pushed.HasSubject && !p.deps.Signer.HasKeeper(opts) {
		return nil
	}
	err = p.releaseReferrers(ctx, ref, subject, opts)
	if errors.Is(err, ErrSubjectNotKept) {
		p.log.Warn("a signature will be published only with its image", "ref", ref.Name(), "digest", subject)
		return nil
	}
	return err
}

// ErrSubjectNotKept means that the keeper refuses referrers on their own, because none of its follow rules keeps the
// image that they refer to. It will take them together with that image.
var ErrSubjectNotKept = errors.New("no follow rule keeps the signed image")

// explainNotKept adds ErrSubjectNotKept to err if ref is a tag for referrers, and the keeper has refused it because no
// follow rule covers it. Other errors are returned unchanged.
func explainNotKept(err error, ref image.Ref) error {
	if image.IsBesideTag(ref.Tag) && errors.Is(err, api.ErrNotFollowed) {
		return fmt.Errorf("%w: %w", err, ErrSubjectNotKept)
	}
	return err
}

func (p *Publisher) releaseReferrers(
	ctx context.Context, ref image.Ref, subject digest.Digest, opts api.Way,
) error {
	pub, err := p.begin(ctx, []image.Ref{ref}, api.Way{Keeper: opts.Keeper}, transfers.Reporter(nil))
	if err != nil {
		return err
	}
	defer pub.close()
	_, err = p.commitWithReferrers(ctx, pub, referrerSources{}, []digest.Digest{subject}, func() error { return nil })
	if err == nil {
		pub.announce(ctx)
	}
	return explainNotKept(err, ref)
}

// errStale means that another machine has released referrers of an image after this one merged its own with the
// released ones. The merge must be repeated.
var errStale = errors.New("other machines keep changing the image's referrers")

// maxRebuilds limits how often a publish merges an image's referrers again because another machine has released some in
// the meantime.
const maxRebuilds = 50

// commitWithReferrers adds the referrers of subjects to pub, calls addRest to add the entries that follow them, and
// commits. It returns the number of referrers. If another machine has released referrers in the meantime, it starts
// over and calls addRest again. The keeper lets an author's machines sign in turns, and this one keeps its turn between
// the attempts. It also starts over after an upload to a registry, which may take too long to hold the lock.
func (p *Publisher) commitWithReferrers(
	ctx context.Context, pub *publication, others referrerSources, subjects []digest.Digest, addRest func() error,
) (n int, err error) {
	earlier := len(pub.entries)
	attempt := func() error {
		p.referrersMu.Lock()
		defer p.referrersMu.Unlock()
		pub.entries, pub.releases, pub.onCommit = pub.entries[:earlier], nil, nil
		for _, ref := range pub.repositories() {
			added, err := p.addAttached(ctx, pub, ref, others, subjects)
			if err != nil {
				return err
			}
			n = max(n, added)
		}
		if err := addRest(); err != nil {
			return err
		}
		if err := pub.checkStaged(ctx); err != nil {
			return err
		}
		return pub.commit(ctx)
	}
	for range maxRebuilds {
		err = attempt()
		if errors.Is(err, errUnstaged) {
			if err := pub.awaitStage(ctx); err != nil {
				return n, err
			}
		} else if !errors.Is(err, errStale) {
			break
		}
	}
	return n, err
}

// isManifestReleased reports whether the manifest d is a released image of ref's repository, or a part of one.
func (p *Publisher) isManifestReleased(ctx context.Context, ref image.Ref, d digest.Digest) (bool, error) {
	roots := []digest.Digest{d}
	for _, ih := range p.deps.Inventory.WithBlob(d) {
		if hold, ok := p.deps.Inventory.Complete(ih); ok {
			roots = append(roots, hold.Map.Image.Digest)
		}
	}
	// The release may be by an earlier owner of the repository.
	for _, root := range roots {
		if released, err := p.deps.Catalog.IsReleased(ctx, ref.Name()+"@"+root.String()); released || err != nil {
			return released, err
		}
	}
	e, err := p.releaseWith(ctx, ref.Repo, d)
	return e != nil, err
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
		// The subject has no new referrers, but its released ones may have: an SBOM may have been signed since.
		if len(more) == 0 {
			known, err := pub.knownReferrers(ctx, ref.Repo, subject)
			if err != nil {
				return 0, err
			}
			subjects = append(subjects, known...)
		}
		all = append(all, more...)
	}
	for _, a := range slices.Backward(all) {
		n += a.referrers
		if _, err := p.addAttachment(ctx, pub, ref, a); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// knownReferrers returns the digests of the referrers that are released for subject in repo. It does not download their
// index, so it returns none if that is not stored on this node.
func (pub *publication) knownReferrers(
	ctx context.Context, repo string, subject digest.Digest,
) (all []digest.Digest, _ error) {
	e, err := pub.currentRelease(ctx, image.Ref{Repo: repo, Tag: image.ReferrersTag(subject)})
	if e != nil {
		for _, d := range pub.publisher.listedIn(rootOf(e.Release)) {
			all = append(all, d.Digest)
		}
	}
	return all, err
}

// addAttachment adds a release of the attachment a in ref's repository to pub. The commit fails with errStale if the
// tag's release has changed since a was built on it.
func (p *Publisher) addAttachment(
	ctx context.Context, pub *publication, ref image.Ref, a attachment,
) (plannedRelease, error) {
	ref.Tag = a.Tag
	d, mapDigest, err := p.deps.Content.StoreTorrents(ctx, pub.lease, a.img, transfers.Reporter(nil))
	if err != nil {
		return plannedRelease{}, fmt.Errorf("publishing %s: %w", ref, err)
	}
	pub.addContent(a.img)
	r := pub.addRelease(ctx, releaseOf(api.PublishRequest{}, ref, a.img, d, mapDigest, p.deps.Clock.Now()), d)
	r.require(func() error { return pub.checkBase(ctx, ref, a.base) })
	return r, nil
}

// addBesideTag adds a release of the manifest root to pub, for the case that the name to publish under is itself a tag
// for referrers, such as sha256-….sig. root is merged with the tag's valid release; see [Publisher.extendTag].
func (p *Publisher) addBesideTag(
	ctx context.Context, pub *publication, ref image.Ref, root image.Descriptor,
) (plannedRelease, error) {
	t, err := p.pushedAs(ref, root)
	if err != nil {
		return plannedRelease{}, err
	}
	a, err := p.extendTag(ctx, pub, ref, t)
	if err != nil {
		return plannedRelease{}, err
	}
	return p.addAttachment(ctx, pub, ref, a)
}

// attachedTo returns the cosign tags and the OCI referrers index to release with the manifest subject. It collects
// them from ref's repository and from the sources in others.
func (p *Publisher) attachedTo(
	ctx context.Context, pub *publication, ref image.Ref, others referrerSources, subject digest.Digest,
) ([]attachment, error) {
	pushed, err := p.collectReferrers(ctx, pub, ref, others, subject)
	if err != nil {
		return nil, err
	}
	var all []attachment
	for _, t := range pushed.Tags {
		if _, err := image.Walk(ctx, t.Root, p.deps.Content.ReadDocument); err != nil {
			p.log.Warn("a tag attached to an image was not published with it", "tag", t.Tag, "err", err)
			continue
		}
		ref.Tag = t.Tag
		a, err := p.extendTag(ctx, pub, ref, t)
		if err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	if len(pushed.Referrers) == 0 && !pushed.Deleted {
		return all, nil
	}
	ref.Tag = image.ReferrersTag(subject)
	a, err := p.extend(ctx, pub, ref, func(base image.Descriptor) (image.Descriptor, error) {
		return p.mergeIndex(ctx, pub.lease, ref, base, pushed.Referrers)
	})
	if err != nil || a.img == nil {
		return all, err
	}
	a.referrers = len(p.listedIn(a.Root))
	return append(all, a), nil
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
