package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/bykind"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// A mergeFunc merges this machine's referrers into base, and returns the resulting manifest or index. base is what the
// tag has been released with, and its blobs are stored. It is zero to start from nothing. A zero result means that
// there are no referrers.
type mergeFunc func(base image.Descriptor) (image.Descriptor, error)

// extend builds the next release of ref, a tag that holds referrers. Other machines may have released referrers under
// that tag, so it downloads the tag's valid release, and lets merge add this machine's. If it cannot get that release,
// it fails rather than drop those referrers.
func (p *Publisher) extend(ctx context.Context, pub *publication, ref image.Ref, merge mergeFunc) (attachment, error) {
	a := attachment{Tagged: Tagged{Tag: ref.Tag}, referrers: 1}
	e, err := pub.currentRelease(ctx, ref)
	if err != nil {
		return a, err
	}
	// Merge without a base first. If that reproduces the released digest, nothing needs to be downloaded.
	if a.Root, err = merge(image.Descriptor{}); err != nil {
		return a, err
	}
	if e != nil {
		a.base = e.Release.Image.Digest
	}
	if e != nil && a.base != a.Root.Digest {
		if err := pub.fetchImage(ctx, e.Release); err != nil {
			return a, cmp.Or(pub.checkBase(ctx, ref, a.base), explainLost(err, ref))
		}
		a.Root, err = merge(rootOf(e.Release))
	}
	if err == nil && a.Root.Digest != "" {
		a.img, err = image.Walk(ctx, a.Root, p.deps.Content.ReadDocument)
	}
	return a, err
}

func explainLost(err error, ref image.Ref) error {
	if errors.Is(err, api.ErrKeeperRefused) || errors.Is(err, api.ErrKeeperAbsent) {
		return err
	}
	return fmt.Errorf("%w; if those earlier referrers are lost for good, run dockchain revoke %s", err, ref)
}

// checkBase returns errStale if ref's tag has changed since a merge was built on it. base is the digest that the tag's
// valid release had then, or "" if there was none.
func (pub *publication) checkBase(ctx context.Context, ref image.Ref, base digest.Digest) error {
	e, err := pub.currentRelease(ctx, ref)
	if err != nil || (e == nil && base == "") || (e != nil && e.Release.Image.Digest == base) {
		return err
	}
	return errStale
}

// extendTag builds the next release of ref, a tag for referrers that a client maintains itself, such as cosign's
// sha256-….sig. t is the client's manifest. The client may not have seen the tag's valid release, so that is merged
// with t where t would otherwise drop other machines' referrers. See [Publisher.extend].
func (p *Publisher) extendTag(ctx context.Context, pub *publication, ref image.Ref, t Tagged) (attachment, error) {
	if t.MarkPublished != nil && !t.isPublished() {
		pub.onCommit = append(pub.onCommit, t.MarkPublished)
	}
	return p.extend(ctx, pub, ref, func(base image.Descriptor) (image.Descriptor, error) {
		switch {
		case base.Digest == "" || base.Digest == t.Ancestor:
			return t.Root, nil
		case t.isPublished():
			return base, nil
		case strings.HasSuffix(ref.Tag, ".sbom"): // cosign allows one SBOM there
			return t.Root, nil
		}
		if had, _ := p.referrersIn(base, ref.Tag); len(had) > 0 {
			if more, isList := p.referrersIn(t.Root, ref.Tag); !isList { // an image must not replace the list
				return p.mergeIndex(ctx, pub.lease, ref, base, more)
			}
		}
		if isKnown, err := p.wasPushedOrDeleted(ref, base); err != nil || isKnown {
			// The client has seen base, so it has dropped on purpose whatever t lacks.
			return t.Root, err
		}
		if image.IsIndex(t.Root.MediaType) {
			return p.mergeIndex(ctx, pub.lease, ref, base, p.listedIn(t.Root))
		}
		return p.mergeManifests(ctx, pub.lease, t.Root, base, p.storedDocument(image.Descriptor{Digest: t.Ancestor}).Layers)
	})
}

// referrersIn returns the manifests in the index root that belong under tag, the referrers tag of their subject. isList
// reports whether root is an index that lists only such manifests.
func (p *Publisher) referrersIn(root image.Descriptor, tag string) (referrers []image.Descriptor, isList bool) {
	listed := p.listedIn(root)
	for _, d := range listed {
		if subject := p.storedDocument(d).Subject; subject != nil && image.ReferrersTag(subject.Digest) == tag {
			referrers = append(referrers, d)
		}
	}
	return referrers, image.IsIndex(root.MediaType) && len(referrers) == len(listed)
}

// wasPushedOrDeleted reports whether a client of this node's registry has pushed or deleted d in ref's repository.
func (p *Publisher) wasPushedOrDeleted(ref image.Ref, d image.Descriptor) (bool, error) {
	if p.deps.Pushed == nil {
		return false, nil
	}
	names, err := p.deps.Pushed.NamesOf(d.Digest)
	if err != nil {
		return false, err
	}
	left, err := p.deps.Pushed.Left(ref.Name(), []image.Descriptor{d})
	return slices.Contains(names, ref.Name()) || len(left) == 0, err
}

// mergeIndex stores and returns an index of referrers. It lists those of the index base that were not deleted in ref's
// repository, followed by the new ones in more. Unreadable referrers and those beyond the limits of trimReferrers are
// left out, with a warning. If nothing changes, it returns base.
func (p *Publisher) mergeIndex(
	ctx context.Context, lease *blobs.Lease, ref image.Ref, base image.Descriptor, more []image.Descriptor,
) (_ image.Descriptor, err error) {
	had := p.listedIn(base)
	// The tag may point at the image itself. Its index lists platforms, which are not referrers.
	if image.ReferrersTag(base.Digest) == ref.Tag {
		had = nil
	}
	all := slices.Clone(had)
	if p.deps.Pushed != nil {
		if all, err = p.deps.Pushed.Left(ref.Name(), had); err != nil {
			return base, err
		}
	}
	for _, d := range more {
		if slices.ContainsFunc(all, func(b image.Descriptor) bool { return b.Digest == d.Digest }) {
			continue
		}
		if _, err := image.Walk(ctx, d, p.deps.Content.ReadDocument); ctx.Err() != nil {
			return base, context.Cause(ctx)
		} else if err != nil {
			p.log.Warn("a referrer of an image was not published with it", "digest", d.Digest, "tag", ref.Tag, "err", err)
			continue
		}
		all = append(all, d)
	}
	if newest := trimReferrers(droppedFirst(all, had, more)); len(newest) < len(all) {
		p.log.Warn("only the newest referrers of an image were published with it",
			"tag", ref.Tag, "of", len(all), "published", len(newest))
		all = newest
	}
	if sameList(all, had) {
		return base, nil
	}
	return p.putJSON(ctx, lease, ocispec.MediaTypeImageIndex, ocispec.Index{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: all,
	})
}

// listedIn returns the manifests of a stored index, and nil for anything else.
func (p *Publisher) listedIn(index image.Descriptor) []image.Descriptor {
	if !image.IsIndex(index.MediaType) {
		return nil
	}
	return p.storedDocument(index).Manifests
}

// storedDocument returns a manifest or index, which is empty if d is zero or unreadable.
func (p *Publisher) storedDocument(d image.Descriptor) image.Document {
	if d.Digest == "" {
		return image.Document{}
	}
	b, _ := p.deps.Content.ReadBlob(d.Digest, image.MaxManifest) // parsing fails too
	doc, err := image.Parse(d.MediaType, b)
	if err != nil {
		return image.Document{}
	}
	return *doc
}

// bundlePredicateType is the annotation that tells Sigstore's signatures from its attestations.
const bundlePredicateType = "dev.sigstore.bundle.predicateType"

func referrerType(d image.Descriptor) string {
	return d.ArtifactType + " " + cmp.Or(d.Annotations[bundlePredicateType], d.Annotations["in-toto.io/predicate-type"])
}

// trimReferrers returns the referrers that fit into one OCI index. While there are more than maxReferrers, it drops the
// oldest of the commonest type. While they exceed maxReferrerBytes, it drops the oldest of the type with the most
// bytes.
func trimReferrers(all []image.Descriptor) []image.Descriptor {
	all = bykind.Trim(all, maxReferrers, func(d image.Descriptor) (string, int64) { return referrerType(d), 1 })
	return bykind.Trim(all, maxReferrerBytes, func(d image.Descriptor) (string, int64) {
		return referrerType(d), d.Size + referrerBytes
	})
}

// droppedFirst reorders all for trimReferrers, which drops referrers from the front. listed is the released index, and
// pushed has the local registry's referrers, oldest first.
//
// A referrer that an earlier trim has dropped is still in pushed, so it would come back as new and displace a newer
// one. It can be recognised because it was pushed before the first listed referrer of its type. Those move to the
// front.
func droppedFirst(all, listed, pushed []image.Descriptor) []image.Descriptor {
	isListed := map[digest.Digest]bool{}
	for _, d := range listed {
		isListed[d.Digest] = true
	}
	firstListed := map[string]int{}
	for i, d := range slices.Backward(pushed) {
		if isListed[d.Digest] {
			firstListed[referrerType(d)] = i
		}
	}
	rank := map[digest.Digest]int{}
	for i, d := range pushed {
		if i < firstListed[referrerType(d)] {
			rank[d.Digest] = -1
		}
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b image.Descriptor) int {
		return cmp.Compare(rank[a.Digest], rank[b.Digest])
	})
}

func sameList(a, b []image.Descriptor) bool {
	return slices.EqualFunc(a, b, func(a, b image.Descriptor) bool { return a.Digest == b.Digest })
}
