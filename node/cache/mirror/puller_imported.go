package mirror

import (
	"context"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// IsImported reports whether this node has imported the image root of ref's repository from a file.
func (p *Puller) IsImported(ctx context.Context, ref upstream.Ref, root digest.Digest) bool {
	rec, ok := p.CachedTag(upstream.Ref{Host: ref.Host, Repo: ref.Repo, Tag: image.ReferrersTag(root)})
	if !ok {
		return false
	}
	_, ok = p.readImportedList(ctx, rec.Root)
	return ok
}

// readImportedList returns the referrers in the stored index d, if it has the annotation [pulled.ImportedList].
func (p *Puller) readImportedList(ctx context.Context, d image.Descriptor) (_ []image.Descriptor, ok bool) {
	b, err := p.deps.Content.ReadDocument(ctx, d)
	if err != nil {
		return nil, false
	}
	list, err := image.Parse(d.MediaType, b)
	if err != nil || list.Annotations[pulled.ImportedList] == "" {
		return nil, false
	}
	return list.Manifests, true
}

// importedReferrers returns the referrers that this node or a member has imported from a file with the image subject.
// cause is the registry's error, which must be an outage. An imported image has the origin of a private address or of a
// login, so members are not asked about images with other origins.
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
	if !p.deps.Tags.MayHaveOldAnswer(ctx, who, tag) { // Resolve would wait for the registry again
		return ReferrersResult{}, false
	}
	got, err := p.deps.Tags.Resolve(ctx, who, tag)
	if err != nil {
		return ReferrersResult{}, false
	}
	if _, isAdmitted := p.admitToSubject(ctx, who, access.WithDigest(subject, got.Root.Digest)); !isAdmitted {
		return ReferrersResult{}, false
	}
	referrers, ok := p.readImportedList(ctx, got.Root)
	if !ok {
		return ReferrersResult{}, false
	}
	return ReferrersResult{Manifests: filterByArtifactType(referrers, artifactType), Old: got.Old()}, true
}

// exemptImports confirms the old marks of the images that an earlier version has imported from a file. They came
// through no mirror of this node, and the registry that they name may be unknown here.
func (p *Puller) exemptImports() {
	marks := map[access.Origin]bool{}
	for _, d := range p.origins.WithOldMarks() {
		for _, o := range p.origins.Of(d) {
			if o.IsOldMark() && o.Source == access.FromRegistry && o.Scope == access.Intranet {
				marks[o] = true
			}
		}
	}
	for mark := range marks {
		for _, d := range p.storedBelow(p.importedWith(mark)) {
			if slices.Contains(p.origins.Of(d), mark) {
				p.addOrigin(d, mark.WithoutCheck())
			}
		}
	}
}

// importedWith returns the images that were imported with this origin, and their attachments. An import leaves a
// list of referrers with its origin, both as a record and under the image's fallback tag.
func (p *Puller) importedWith(origin access.Origin) (roots []image.Descriptor) {
	for tag, rec := range p.deps.Tags.CachedTags(origin.Repository + ":sha256-") {
		name, _, _ := strings.Cut(tag.Tag, ".") // as in sha256-DIGEST.sig
		subject := digest.Digest(strings.Replace(name, "-", ":", 1))
		if image.CheckDigest(subject) != nil {
			continue
		}
		list := p.deps.Pulled.Referrers(access.WithDigest(tag, subject)).List
		if list != nil && list.Origin == origin.String() {
			roots = append(roots, rec.Root, p.describe(subject))
		}
	}
	return roots
}
