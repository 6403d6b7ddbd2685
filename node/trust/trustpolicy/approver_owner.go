package trustpolicy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// This file applies the stored log of a namespace's verified owner to that registry's images. It needs no rule.

// CheckOwner refuses the image d of another registry if the owner of its namespace has revoked it. target is
// HOST/REPO[:TAG][@DIGEST], and parent is the index through which d was chosen, or "". It sends no request.
func (ap *Approver) CheckOwner(ctx context.Context, target string, d, parent digest.Digest) error {
	why, err := ap.OwnersRevocation(ctx, target, d, parent)
	if err != nil || why == "" {
		return err
	}
	who := "The owner of its name"
	if ap.Owner(ctx, target) == "" {
		who = "Its host does not answer, and an author who claims that host"
	}
	return Refusal(target, ledger.Reason{Rule: ledger.RuleUnrevoked, Text: who + " has revoked it: " + why + "."})
}

// CheckOwnersBlob is [Approver.CheckOwner] for any blob d of the repository name. Docker caches manifests, and then asks
// only for layers. So a layer is refused if all the images that are known to have it are.
func (ap *Approver) CheckOwnersBlob(ctx context.Context, name string, d digest.Digest) (refusal error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil //nolint:nilerr // the source reports an invalid name
	}
	if authors, _ := ap.deps.Catalog.Claims().RevokersOf(ctx, ref.Repository()); len(authors) == 0 {
		return nil
	}
	manifests := ap.deps.ThirdParty.ManifestsWith(ref.Name(), d)
	if len(manifests) == 0 {
		manifests = []image.Descriptor{{Digest: d}} // it may be one itself
	}
	for _, m := range manifests {
		refusal = ap.CheckOwner(ctx, name+"@"+m.Digest.String(), m.Digest, "")
		if refusal == nil {
			break
		}
	}
	return refusal
}

// OwnersRevocation returns the reason for which [Approver.CheckOwner] refuses an image, or "".
//
//   - A revoked digest is refused by any name.
//   - A revoked tag is refused while it has that release's digest. Authors also revoke tags to tidy up, so that ends no
//     pull by digest.
//   - A platform's manifest goes with its index, unless another one has it too, or it is a release itself.
func (ap *Approver) OwnersRevocation(ctx context.Context, target string, d, parent digest.Digest) (string, error) {
	ref, err := upstream.ParseRef(target)
	if err != nil {
		return "", nil //nolint:nilerr // the source reports an invalid name
	}
	authors, repo := ap.deps.Catalog.Claims().RevokersOf(ctx, ref.Repository())
	if len(authors) == 0 {
		return "", nil
	}
	root := cmp.Or(parent, d)
	var parents []digest.Digest
	if root != d {
		parents = []digest.Digest{root}
	} else if ref.Digest != "" {
		parents = ap.deps.ThirdParty.IndexesWith(ref.Name(), d)
	}
	for _, author := range authors {
		why, err := ap.digestRevocation(ctx, author, repo, d, parents)
		if why == "" && err == nil && ref.Digest == "" {
			why, err = ap.tagRevocation(ctx, author, repo, cmp.Or(ref.Tag, image.DefaultTag), root)
		}
		if why != "" || err != nil {
			return why, err
		}
	}
	return "", nil
}

// digestRevocation returns why author has revoked the digest d, or else all of parents. A valid release of d in repo
// outweighs that, because a revocation can spare earlier releases.
func (ap *Approver) digestRevocation(
	ctx context.Context, author ledger.AuthorID, repo string, d digest.Digest, parents []digest.Digest,
) (string, error) {
	why, err := ap.deps.Ledger.DigestRevocation(author, d)
	if why == "" && err == nil {
		for _, parent := range parents {
			if why, err = ap.digestRevocation(ctx, author, repo, parent, nil); why == "" {
				break
			}
		}
	}
	if api.IsNotFound(err) { // the log has just been evicted
		return "", nil
	}
	if why == "" || err != nil {
		return "", err
	}
	if _, isValid, err := ap.validRelease(ctx, author, repo, d); isValid || err != nil {
		return "", err
	}
	return why, nil
}

// tagRevocation returns why author's last release of the digest root as repo:tag is revoked. Her tag may have moved on
// since, while the registry's has not.
func (ap *Approver) tagRevocation(ctx context.Context, author ledger.AuthorID, repo, tag string, root digest.Digest) (string, error) {
	all, err := ap.releasesBy(ctx, author, repo, root)
	if i := slices.IndexFunc(all, func(r index.Record) bool { return r.Tag == tag }); i >= 0 {
		return all[i].Revoked, nil
	}
	return "", err
}

func (ap *Approver) validRelease(ctx context.Context, author ledger.AuthorID, repo string, d digest.Digest) (index.Record, bool, error) {
	all, err := ap.releasesBy(ctx, author, repo, d)
	if i := slices.IndexFunc(all, func(r index.Record) bool { return r.Revoked == "" }); i >= 0 {
		return all[i], true, nil
	}
	return index.Record{}, false, err
}

// Owner returns the verified owner of the namespace of target, an image of another registry, or "". It sends no
// request.
func (ap *Approver) Owner(ctx context.Context, target string) ledger.AuthorID {
	owner, _, _ := ap.namespaceOf(ctx, target)
	return owner
}

// namespaceOf returns the verified owner of target's namespace, that namespace, and the repository's path below it.
func (ap *Approver) namespaceOf(ctx context.Context, target string) (owner ledger.AuthorID, namespace, repo string) {
	ref, err := upstream.ParseRef(target)
	if err != nil {
		return "", "", ""
	}
	owner, repo = ap.deps.Catalog.Claims().NamespaceOf(ctx, ref.Repository(), false)
	return owner, strings.TrimSuffix(ref.Repository(), "/"+repo), repo
}

// ownerName returns the user's name for owner, or else her namespace, which she has proved to be hers.
func (ap *Approver) ownerName(owner ledger.AuthorID, namespace string) string {
	if name := ap.deps.Catalog.NameOf(owner); name != string(owner) {
		return name
	}
	return namespace
}

// ReleasedByOwner returns the name of the owner of target's namespace, and a reason for the verdict, if she has a valid
// release of the image d or of an index that lists it. Otherwise the name is "". It sends no request.
func (ap *Approver) ReleasedByOwner(ctx context.Context, target string, d digest.Digest) (name string, _ ledger.Reason, _ error) {
	owner, namespace, repo := ap.namespaceOf(ctx, target)
	if owner == "" {
		return "", ledger.Reason{}, nil
	}
	u, ok, err := ap.localUse(ctx, target, []digest.Digest{d})
	if !ok {
		return "", ledger.Reason{}, err
	}
	for _, d := range u.digests() {
		rec, isValid, err := ap.validRelease(ctx, owner, repo, d)
		if err != nil {
			return "", ledger.Reason{}, err
		}
		if isValid {
			text := fmt.Sprintf("The owner of %s has released it as %s.", namespace, ap.deps.Catalog.RefOf(owner, rec.Repo, rec.Tag))
			reason := ledger.Reason{Rule: RuleRegistry, OK: true, Text: text}
			if warning := ap.deps.Catalog.Outdated(owner); warning != "" {
				reason.AddCaveat("However, " + warning + ".")
			}
			return ap.ownerName(owner, namespace), reason, nil
		}
	}
	return "", ledger.Reason{}, nil
}

// RequireOwnersLog fails if the image d of target is a release of its namespace's owner, and her keeper has a changed
// log that cannot be read. See [authorlog.Syncer.RequireKept].
func (ap *Approver) RequireOwnersLog(ctx context.Context, target string, d digest.Digest) error {
	name, _, err := ap.ReleasedByOwner(ctx, target, d)
	if name == "" {
		return err
	}
	return ap.deps.Syncer.RequireKept(ctx, ap.Owner(ctx, target))
}

// signingOwner returns the verified owner of the namespace of u if her signature counts for one of all, and otherwise "".
func (ap *Approver) signingOwner(ctx context.Context, all []people.Person, u Use) ledger.AuthorID {
	if u.Outside == "" {
		return ""
	}
	owner := ap.Owner(ctx, u.Outside)
	if !slices.ContainsFunc(all, func(p people.Person) bool { return slices.Contains(p.Authors(), owner) }) {
		return ""
	}
	return owner
}
