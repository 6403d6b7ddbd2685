package mirror

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/tags"
	"github.com/dockchains/dockchain/node/upstream"
)

// ImportedList is the annotation of an index that lists the referrers which came with an image from a file. Members
// exchange tags, but no answers of the referrers API, so the importing member keeps it under the image's fallback tag.
const ImportedList = "com.github.dockchains.imported"

// importedReferrers returns the list that a member has imported for subject, after the registry failed with cause.
// Imported images count as coming from a private address, so no other image causes a request to members.
func (p *Puller) importedReferrers(
	ctx context.Context, who access.Requester, subject upstream.Ref, artifactType string, cause error,
) (_ ReferrersResult, ok bool) {
	if !tags.IsOutage(cause) || !p.deps.Site.HasSecret() {
		return ReferrersResult{}, false
	}
	mayBeImported := func(o access.Origin) bool { return o.Scope == access.Intranet || o.NeedsLogin() }
	if !slices.ContainsFunc(p.deps.Transfers.Origins.Of(subject.Digest), mayBeImported) {
		return ReferrersResult{}, false
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), p.deps.Tags.Patience(subject)+subjectTimeout)
	defer cancel()
	tag := upstream.Ref{Host: subject.Host, Repo: subject.Repo, Tag: image.ReferrersTag(subject.Digest)}
	got, err := p.deps.Tags.Resolve(ctx, who, tag)
	if err != nil {
		return ReferrersResult{}, false
	}
	if _, isAdmitted := p.admitToSubject(ctx, who, access.WithDigest(subject, got.Root.Digest)); !isAdmitted {
		return ReferrersResult{}, false
	}
	b, err := p.deps.Content.ReadDocument(ctx, got.Root)
	if err != nil {
		return ReferrersResult{}, false
	}
	list, err := image.Parse(got.Root.MediaType, b)
	if err != nil || list.Annotations[ImportedList] == "" {
		return ReferrersResult{}, false
	}
	return ReferrersResult{Manifests: filterByArtifactType(list.Manifests, artifactType), Old: got.Old()}, true
}
