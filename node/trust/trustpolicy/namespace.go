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
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
)

// RuleRegistry is the name of a check in a verification result. The check compares an image in another registry with
// the release signed by the author who owns that registry namespace.
const RuleRegistry = "registry"

// namespaceSignature returns the signatures by key k that are implied for u, an image of another registry. If k's
// author has proved to own the image's registry namespace, that author's release of the same digest counts as a
// signature.
func (ap *Approver) namespaceSignature(ctx context.Context, k people.Key, u Use) (all []people.Said) {
	if k.Author == "" || u.Outside == "" {
		return nil
	}
	author, repo := ap.deps.Catalog.Claims().NamespaceOf(ctx, u.Repositories[0], false)
	if author != k.Author {
		return nil
	}
	for _, d := range u.digests() {
		records, err := ap.releasesBy(ctx, author, repo, d)
		if err != nil {
			ap.log.Warn("cannot read releases", "author", author, "err", err)
		}
		for _, rec := range records {
			if rec.Revoked == "" {
				return []people.Said{{Key: k.ID()}}
			}
			all = []people.Said{{Key: k.ID(), Fault: &people.Fault{Word: openpgp.Revoked, Why: rec.Revoked}}}
		}
	}
	return all
}

// checkNamespace looks up and verifies which author owns the registry namespace of image u. It does so only if u is
// from another registry and someone in all has released the same digest, because an owner's release counts as a
// signature.
func (ap *Approver) checkNamespace(ctx context.Context, all []people.Person, u Use) {
	if u.Outside == "" {
		return
	}
	for _, p := range all {
		for _, author := range p.Authors() {
			for _, d := range u.digests() {
				if places, _ := ap.deps.Store.ReleasesOfDigestBy(d, author); len(places) > 0 { // namespaceSignature logs errors
					ap.deps.Catalog.Claims().NamespaceOf(ctx, u.Repositories[0], true)
					return
				}
			}
		}
	}
}

// releasesBy returns author's releases of d in repo, newest first. Other authors' releases of d cannot crowd them out.
func (ap *Approver) releasesBy(ctx context.Context, author ledger.AuthorID, repo string, d digest.Digest) (all []index.Record, err error) {
	places, err := ap.deps.Store.ReleasesOfDigestBy(d, author)
	if err != nil || len(places) == 0 {
		return nil, err
	}
	stands, err := ap.deps.Ledger.StandingSize(author)
	if err != nil {
		return nil, err
	}
	for _, at := range slices.DeleteFunc(places, func(at store.ReleaseAt) bool { return at.Index >= stands }) {
		rec, err := ap.deps.Catalog.RecordAt(ctx, at)
		if err != nil {
			return nil, err
		}
		if rec.Repo == repo && rec.Digest == d {
			all = append(all, rec)
		}
	}
	return all, nil
}

// withNamespace adds a check to (v, err), the result of verifying target, an image of another registry. It compares
// the registry's image with the release signed by the author who owns that registry namespace. img is the hashed local
// copy, or nil.
func (vf *Verifier) withNamespace(ctx context.Context, target string, img *Image, v api.Verified, err error) (api.Verified, error) {
	ref, ok, _ := vf.deps.Catalog.Shares.ParseUpstreamRef(strings.TrimPrefix(target, "docker://"))
	if !ok || (err != nil && !api.IsNoRelease(err)) || vf.deps.Upstream == nil {
		return v, err
	}
	author, repo := vf.namespaceOwner(ctx, ref)
	if author == "" {
		if unknown := vf.deps.Catalog.Claims().NamespaceFailure(ref.Repository()); unknown != nil && err != nil {
			return v, unknown
		}
		return v, err
	}
	vf.deps.Syncer.AskKeeperForNews(ctx, author)
	c, failed := vf.compare(ctx, ref, author, repo)
	switch {
	case failed != nil && err != nil:
		var revoked error // also without a release of its own, as a platform of a revoked index
		if c.root != "" {
			revoked = vf.deps.Approver.CheckOwner(ctx, ref.String(), c.root, "")
		}
		return v, cmp.Or(revoked, vf.deps.Syncer.RequireKept(ctx, author), failed)
	case api.IsNotFound(failed):
		return v, nil
	case failed != nil:
		text := fmt.Sprintf("The registry's image was not compared with the release: %v.", failed)
		addReason(&v, ledger.Reason{Rule: RuleRegistry, OK: true, Text: text, Caveat: text})
		return v, nil
	case err == nil:
		addReason(&v, c.reason)
		return v, nil
	case img != nil: // the registry's image says nothing about the local copy
		return v, err
	}
	return vf.namespaceVerdict(ctx, ref, c)
}

// comparison is the result of comparing an upstream image with a release.
type comparison struct {
	root    digest.Digest
	configs []digest.Digest // config digests of the registry's image, as far as its manifests could be read
	release index.Record
	reason  ledger.Reason
}

// compare compares the image that ref names in its registry with author's release in repo. It compares config digests
// too, because docker push and dockchain publish give the same image different manifest digests.
func (vf *Verifier) compare(ctx context.Context, ref upstream.Ref, author ledger.AuthorID, repo string) (c comparison, err error) {
	if c.root, err = vf.deps.Puller.DigestOf(ctx, ref); err != nil {
		return c, fmt.Errorf("asking for %s: %w", ref, err)
	}
	if c.release, err = vf.namespaceRelease(ctx, ref, author, repo, c.root); err != nil {
		return c, err
	}
	c.configs, _ = configsOf(ctx, c.root, func(ctx context.Context, d digest.Digest) ([]byte, error) { // else the digest decides
		if _, err := vf.deps.Puller.DigestOf(ctx, upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: d}); err != nil {
			return nil, err
		}
		return vf.localDocument(ctx, d)
	})
	name := vf.deps.Catalog.RefOf(author, c.release.Repo, c.release.Tag)
	c.reason = ledger.Reason{Rule: RuleRegistry, OK: true, Text: fmt.Sprintf("The registry %s has what was released as %s.", ref.Host, name)}
	if c.root == c.release.Digest {
		return c, nil
	}
	released, err := vf.releaseConfigs(ctx, c.release, c.configs)
	switch {
	case covers(released, c.configs):
		c.reason.Text = fmt.Sprintf("The registry %s has the image that was released as %s, packed in another way: "+
			"as %s, which the release does not sign.", ref.Host, name, c.root)
		c.reason.Caveat = c.reason.Text
	case err != nil:
		c.reason.OK, c.reason.Text = false, fmt.Sprintf("The registry %s has %s, but %s was released as %s; "+
			"nobody sent that release to compare their contents.", ref.Host, c.root, name, c.release.Digest)
	default:
		c.reason.OK, c.reason.Text = false, fmt.Sprintf(
			"The registry %s has something else: %s, but %s was released as %s.", ref.Host, c.root, name, c.release.Digest)
	}
	return c, nil
}

// namespaceRelease returns author's release of ref's tag or, failing that, of the digest root.
func (vf *Verifier) namespaceRelease(ctx context.Context, ref upstream.Ref, author ledger.AuthorID, repo string, root digest.Digest) (index.Record, error) {
	if rec, ok, err := vf.taggedRelease(ctx, author, repo, ref.Tag); ok || err != nil {
		return rec, err
	}
	all, err := vf.deps.Approver.releasesBy(ctx, author, repo, root)
	if err != nil {
		return index.Record{}, err
	}
	if len(all) == 0 {
		return index.Record{}, fmt.Errorf("%w: the namespace of %s names the author %s, who has not released it",
			api.ErrNotFound, ref, vf.deps.Catalog.NameOf(author))
	}
	unrevoked := slices.IndexFunc(all, func(r index.Record) bool { return r.Revoked == "" })
	return all[max(unrevoked, 0)], nil
}

// namespaceVerdict builds the verification result for ref, an image in a registry namespace that an author owns. It
// combines three checks: whether that author's release is valid, whether the registry's image matches it (c), and the
// user's rules for ref. No local copy is checked.
func (vf *Verifier) namespaceVerdict(ctx context.Context, ref upstream.Ref, c comparison) (api.Verified, error) {
	t, err := vf.deps.Catalog.MovedTarget(c.release.Ref())
	if err != nil {
		return api.Verified{}, err
	}
	v := vf.describe(t, c.release)
	v.Ref, v.Digest, v.Local = ref.String(), c.root.String(), false
	v.ReleasedBy = vf.ownerName(ref, c.release.Author, c.release.Repo)
	p, err := vf.prove(ctx, c.release)
	if err != nil {
		return v, err
	}
	v.Verdict = vf.deps.Witnesses.Verdict(ctx, &ledger.Claim{Proved: p})
	addReason(&v, c.reason)
	why, said, err := vf.deps.Approver.CheckLocal(ctx, ref.Name(), []digest.Digest{c.root})
	if said {
		addReason(&v, why)
	}
	return v, err
}
