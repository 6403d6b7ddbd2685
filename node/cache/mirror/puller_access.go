package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// CheckAccess returns an error if the repository name is restricted, and its registry does not let the caller read
// blob d. [Puller.OpenUpstream] checks the same.
func (p *Puller) CheckAccess(ctx context.Context, who access.Requester, name string, d digest.Digest) error {
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil || !p.deps.Restricted.Has(ref) {
		return nil //nolint:nilerr // OpenUpstream reports an invalid name
	}
	want, _ := p.deps.Pulled.Find(name, d)
	if p.isCheckedByDownload(who, ref, want) {
		return nil
	}
	_, err = p.checkAccess(ctx, who, ref, accessKind(want))
	return err
}

// isCheckedByDownload reports whether who may start downloading a missing layer without a separate access check at the
// registry. Some mirrors download the whole layer for that one-byte request, and the download shows the same thing.
// Skipping the check is safe because every byte must still pass [Puller.readCheck]. Until then, who learns only what
// the manifest already says.
func (p *Puller) isCheckedByDownload(who access.Requester, ref upstream.Ref, blob image.Descriptor) bool {
	isRestricted := p.deps.Restricted.Has(ref)
	needsCheck := isRestricted || who.Login.IsFor(ref.Repository())
	if !needsCheck || pulled.IsDocument(blob) || blob.Size == 0 || p.HasLayer(blob) || p.isInContainerd(blob) {
		return false
	}
	if !isRestricted {
		return !p.deps.Client.expectsLogin(who, ref, blob.Digest)
	}
	return slices.ContainsFunc(p.deps.Pulled.ManifestsWith(ref.Name(), blob.Digest), func(m image.Descriptor) bool {
		ref.Digest = m.Digest
		return p.deps.Tags.HasApproval(who, ref, site.MaxLoginValid)
	})
}

func accessKind(d image.Descriptor) access.Kind {
	if pulled.IsDocument(d) {
		return access.ReadManifest
	}
	return access.ReadBlob
}

// checkAccess returns an error if ref's repository is restricted and its registry does not approve who (see
// [tags.Resolver.Admit]). For a pull by digest, it also refuses an image that the registry has forbidden. The caller
// must use the returned requester, which may have an approval or a waiver.
func (p *Puller) checkAccess(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind,
) (access.Requester, error) {
	who, err := p.deps.Tags.Admit(ctx, who, ref, kind)
	if err != nil && !p.deps.Restricted.Has(ref) && p.deps.Answers.IsPartOfOutage(ref, err) && response.Of(err).RejectsToken() {
		// The registry is in an outage in which it rejects tokens, and the client's login did not help. Treat the
		// client as if it had sent none.
		who, err = access.As(who.Role), nil
	}
	if err != nil {
		return who, wrapTimeout(ctx, api.UpstreamError(err))
	}
	if kind == access.Resolve && !who.Approved && !who.Waived {
		for _, d := range append([]digest.Digest{ref.Digest}, p.deps.Pulled.IndexesWith(ref.Name(), ref.Digest)...) {
			err = cmp.Or(err, p.deps.Tags.CheckForbidden(ctx, who, access.WithDigest(ref, d)))
		}
	}
	return who, err
}

// DryRun checks who's access to the image ref.Digest as a pull would, with the resolver and waivers of a dry run in
// place of p's own. It returns the requester that would read the blobs, and whether members would be asked for those
// that are missing.
func (p *Puller) DryRun(
	ctx context.Context, who access.Requester, ref upstream.Ref, resolver *tags.Resolver, waivers *tags.Waivers,
) (_ access.Requester, asksMembers bool, err error) {
	dry := &Puller{deps: p.deps}
	dry.deps.Tags, dry.deps.Waivers = resolver, waivers
	if who, err = dry.checkAccess(ctx, who, ref, access.Resolve); err != nil {
		return who, false, err
	}
	terms := dry.termsFor(who, ref, image.Descriptor{MediaType: image.MediaTypeDockerManifest, Digest: ref.Digest})
	asksMembers = dry.mayAskWithoutPermit(who, ref, terms, true)
	who.Waived = who.Waived || waivers.Cover(who.Role, ref) // a pull takes it for each blob that needs it
	return who, asksMembers, nil
}

// explainDenial rewords a registry's demand for a login, if who may not use the node's logins. The new error says why
// those were not tried. Other errors are returned unchanged.
func explainDenial(who access.Requester, name string, err error) error {
	res := response.Of(err)
	isAboutLogin := upstream.IsAccessDenied(err) && !response.HostOf(err).IsStorage
	if who.Role == access.Local || !isAboutLogin || (res.Forbids() && res.Reason != "") {
		return err
	}
	host, _, _ := strings.Cut(name, "/")
	err = fmt.Errorf("%w: %s %w for %s", api.ErrUpstreamDenied, host, access.ErrNeedsLogin, name)
	switch who.Role {
	case access.OtherAccount: // the registry knows the account, and adds its advice
		return err
	case access.User:
		return fmt.Errorf("%w, and you may not use the logins of this node (its owner sets --logins-for)", err)
	}
	return fmt.Errorf("%w, and this node gives other machines only images that need none", err)
}

// explainOutage adds advice to the error of a pull that failed in an outage: nearby nodes may have the tag or the
// private image, but share it only with members. It does so only if some neighbours are not members.
func (p *Puller) explainOutage(ctx context.Context, ref upstream.Ref, err error) error {
	if ctx.Err() != nil || !tags.IsOutage(err) || !p.deps.Site.HasMereNeighbours() {
		return err
	}
	what := "tags"
	if ref.Digest != "" {
		if what = "private images"; !p.deps.Client.IsKnownPrivate(ref) && !p.deps.Registries.IsInner(ctx, ref) {
			return err
		}
	}
	return fmt.Errorf("%w; nearby nodes may have the image, but they share %s only with a common site secret "+
		"(set site and site_secret on each)", err, what)
}
