package publish

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// referrerSources are the places to look for an image's referrers, such as signatures, apart from the target
// repository.
type referrerSources struct {
	pushed   string             // another local repository to search, as "me/NAME"; may be ""
	released string             // the repository of a promoted release, as "NAME"; may be ""
	imported *importedReferrers // referrers that were imported with the image; may be nil
}

// importedReferrers holds the referrers that were imported with an image from a registry or an OCI layout.
type importedReferrers struct {
	mu        sync.Mutex
	bySubject map[digest.Digest]Attached
}

// newImportedReferrers sets req.Attach, so that the returned value collects the referrers that the importer finds.
func newImportedReferrers(req *ImportRequest, lease *blobs.Lease) *importedReferrers {
	b := &importedReferrers{bySubject: map[digest.Digest]Attached{}}
	req.Attach = func(subject digest.Digest, a Attached) {
		a.addTo(lease)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.bySubject[subject] = a
	}
	return b
}

func (b *importedReferrers) attached(subject digest.Digest) Attached {
	if b == nil {
		return Attached{}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bySubject[subject]
}

// collectReferrers gathers the referrers of subject from all sources. It merges cosign signatures that several sources
// have under the same tag.
func (p *Publisher) collectReferrers(
	ctx context.Context, pub *publication, ref image.Ref, others referrerSources, subject digest.Digest,
) (all Attached, err error) {
	lease, names := pub.lease, []string{ref.Name()}
	if others.pushed != "" && others.pushed != ref.Name() {
		names = append(names, others.pushed)
	}
	found := []Attached{others.imported.attached(subject)}
	if others.released != "" && others.released != ref.Repo {
		a, err := p.releasedReferrers(ctx, pub, others.released, subject)
		if err != nil {
			return all, err
		}
		found = append(found, a)
	}
	for _, name := range names {
		a, err := p.deps.Pushed.Attached(name, subject)
		if err != nil {
			return all, err
		}
		if name != ref.Name() {
			a.Tags = others.tagsToCopy(a.Tags)
		}
		a.addTo(lease)
		found = append(found, a)
	}
	for _, a := range found {
		all.Referrers = append(all.Referrers, a.Referrers...)
		all.Deleted = all.Deleted || a.Deleted
		if all.Tags, err = p.mergeTags(ctx, lease, all.Tags, a.Tags); err != nil {
			return all, err
		}
	}
	return all, nil
}

// tagsToCopy returns the cosign tags to copy from the repository s.pushed, which has the tags pushed. The copies have
// no Ancestor or MarkPublished, because those describe that repository. In a promotion, it leaves out the tags that are
// already published, because their releases in s.released are copied instead.
func (s referrerSources) tagsToCopy(pushed []Tagged) (tags []Tagged) {
	for _, t := range pushed {
		if s.released == "" || !t.isPublished() {
			tags = append(tags, Tagged{Tag: t.Tag, Root: t.Root})
		}
	}
	return tags
}

// pushedAs returns the manifest root as a Tagged under ref, a tag for referrers. If a client has pushed root under that
// cosign tag, the result has the push's Ancestor and MarkPublished, so that only the client's changes are published.
func (p *Publisher) pushedAs(ref image.Ref, root image.Descriptor) (Tagged, error) {
	plain := Tagged{Tag: ref.Tag, Root: root}
	subject, _, isCosign := strings.Cut(strings.Replace(ref.Tag, "-", ":", 1), ".")
	if !isCosign || p.deps.Pushed == nil {
		return plain, nil
	}
	a, err := p.deps.Pushed.Attached(ref.Name(), digest.Digest(subject))
	i := slices.IndexFunc(a.Tags, func(t Tagged) bool { return t.Tag == ref.Tag && t.Root.Digest == root.Digest })
	if i < 0 {
		return plain, err
	}
	return a.Tags[i], err
}

// releasedReferrers downloads and returns the referrers and cosign tags that the author has released for subject in
// repo.
func (p *Publisher) releasedReferrers(
	ctx context.Context, pub *publication, repo string, subject digest.Digest,
) (a Attached, _ error) {
	for _, suffix := range []string{"", ".sig", ".att", ".sbom"} {
		tag := image.ReferrersTag(subject) + suffix
		e, err := p.validRelease(ctx, image.Ref{Repo: repo, Tag: tag})
		if err == nil && e != nil {
			err = pub.fetchImage(ctx, e.Release)
		}
		switch {
		case err != nil:
			return a, err
		case e == nil:
		case suffix == "":
			a.Referrers = p.listedIn(rootOf(e.Release))
		default:
			a.Tags = append(a.Tags, Tagged{Tag: tag, Root: rootOf(e.Release)})
		}
	}
	return a, nil
}

func (a Attached) addTo(lease *blobs.Lease) {
	for _, d := range a.Referrers {
		lease.AddImage(d.Digest)
	}
	for _, t := range a.Tags {
		lease.AddImage(t.Root.Digest)
	}
}
