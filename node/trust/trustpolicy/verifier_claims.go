package trustpolicy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// claimedName is an image name in a registry namespace that an author has proved to own.
type claimedName struct {
	shown string // as Docker displays it
	ref   upstream.Ref
	owner ledger.AuthorID
	repo  string // the owner's repository: the path below the namespace
}

// registryRef parses full, a HOST/REPO[:TAG][@DIGEST] in another registry. full may be empty.
func (vf *Verifier) registryRef(full string) (ref upstream.Ref, ok bool) {
	if full != "" {
		ref, ok, _ = vf.deps.Catalog.Shares.ParseUpstreamRef(full)
	}
	return ref, ok
}

// namespaceOwner returns the owner of ref's namespace and the path below it, or empty strings. It checks a claim that
// is still unverified.
func (vf *Verifier) namespaceOwner(ctx context.Context, ref upstream.Ref) (owner ledger.AuthorID, repo string) {
	vf.ownerMu.Lock()
	defer vf.ownerMu.Unlock()
	return vf.deps.Catalog.Claims().NamespaceOf(ctx, ref.Repository(), true)
}

// claimOn looks up the owner of full, which Docker displays as shown. ok is false if there is none.
func (vf *Verifier) claimOn(ctx context.Context, shown, full string) (n claimedName, ok bool) {
	if n.ref, ok = vf.registryRef(full); ok {
		n.shown = shown
		n.owner, n.repo = vf.namespaceOwner(ctx, n.ref)
	}
	return n, n.owner != ""
}

// namesToCheck returns img's names. An image that was pulled by digest has none, and is checked under the claimed
// repositories that it came from.
func (vf *Verifier) namesToCheck(ctx context.Context, img Image) []string {
	if len(img.Names) > 0 {
		return img.Names
	}
	return slices.DeleteFunc(slices.Clone(img.Origins), func(origin string) bool {
		p, _ := vf.parseLocation(origin)
		_, claimed := vf.claimOn(ctx, origin, p.full)
		return !claimed
	})
}

// checkClaimedName rejects img unless it is the owner's release of the name n. If the owner has not released that tag,
// any release in the repository will do, and so will a trusted signature for the repository. same lists the digests
// that identify img.
func (vf *Verifier) checkClaimedName(ctx context.Context, img Image, n claimedName, same []digest.Digest) (finding, error) {
	vf.deps.Syncer.Require(ctx, n.owner)
	tagged, isTagged, err := vf.taggedRelease(ctx, n.owner, n.repo, n.ref.Tag)
	if err != nil {
		return finding{}, err
	}
	var matches []index.Record
	for _, d := range same {
		records, err := vf.deps.Approver.releasesBy(ctx, n.owner, n.repo, d)
		if err != nil {
			return finding{}, err
		}
		matches = append(matches, records...)
	}
	matches = slices.DeleteFunc(matches, func(r index.Record) bool { return isTagged && r.Tag != tagged.Tag })
	if len(matches) > 0 {
		unrevoked := slices.IndexFunc(matches, func(r index.Record) bool { return r.Revoked == "" })
		return vf.checkOwnersRelease(ctx, img, n, matches[max(unrevoked, 0)], same)
	}
	if isTagged {
		return vf.compareWithTagged(ctx, img, n, tagged, same)
	}
	if rec, ok := vf.matchThroughRegistry(ctx, img, n); ok {
		return vf.checkOwnersRelease(ctx, img, n, rec, same)
	}
	if f, err := vf.checkRegistryName(ctx, img, n.shown, n.ref.Name(), same); err != nil || f.state != Unknown {
		return f, err
	}
	owner := vf.deps.Catalog.NameOf(n.owner)
	return refusedFinding(n.shown, fmt.Sprintf("the name belongs to %s, who has not released this image under it", owner)), nil
}

// ownerName returns the name to show for owner, in whose namespace ref is the repository repo.
func (vf *Verifier) ownerName(ref upstream.Ref, owner ledger.AuthorID, repo string) string {
	return vf.deps.Approver.ownerName(owner, strings.TrimSuffix(ref.Repository(), "/"+repo))
}

// taggedRelease returns the release that author/repo:tag points to. ok is false if there is none, or tag is empty.
func (vf *Verifier) taggedRelease(ctx context.Context, author ledger.AuthorID, repo, tag string) (rec index.Record, ok bool, err error) {
	if tag == "" {
		return rec, false, nil
	}
	rec, err = vf.deps.Catalog.Resolve(ctx, author, repo, tag)
	if api.IsNotFound(err) || errors.Is(err, ledger.ErrNotFound) {
		return rec, false, nil
	}
	return rec, err == nil, err
}

// compareWithTagged compares the configs of img with those of tagged, the owner's release of n, which has another
// digest. It rejects img if they cannot be compared.
func (vf *Verifier) compareWithTagged(
	ctx context.Context, img Image, n claimedName, tagged index.Record, same []digest.Digest,
) (finding, error) {
	configs, err := vf.releaseConfigs(ctx, tagged, img.Configs)
	if covers(configs, img.Configs) {
		return vf.checkOwnersRelease(ctx, img, n, tagged, same)
	}
	why := fmt.Sprintf("the name's owner released %s as %s, but this copy is %s",
		vf.deps.Catalog.RefOf(tagged.Author, tagged.Repo, tagged.Tag), tagged.Digest, img.Root)
	if err == nil && len(configs) > 0 {
		return alteredFinding(n.shown, why), context.Cause(ctx)
	}
	if rec, ok := vf.matchThroughRegistry(ctx, img, n); ok {
		return vf.checkOwnersRelease(ctx, img, n, rec, same)
	}
	return refusedFinding(n.shown, why+"; no peer sent that release to compare their contents"), context.Cause(ctx)
}

// matchThroughRegistry returns the owner's release that the registry has as n, if it has all of img's platforms.
func (vf *Verifier) matchThroughRegistry(ctx context.Context, img Image, n claimedName) (index.Record, bool) {
	if vf.deps.Upstream == nil {
		return index.Record{}, false
	}
	c, err := vf.compare(ctx, n.ref, n.owner, n.repo)
	return c.release, err == nil && c.reason.OK && covers(c.configs, img.Configs)
}

// checkOwnersRelease returns the result for img, which matches the release rec. The user's rules for the name n take
// precedence over those for the release's own name.
func (vf *Verifier) checkOwnersRelease(
	ctx context.Context, img Image, n claimedName, rec index.Record, same []digest.Digest,
) (finding, error) {
	if !slices.Contains(same, rec.Digest) {
		same = append(slices.Clip(same), rec.Digest)
	}
	why, said, err := vf.deps.Approver.CheckLocal(ctx, n.ref.Name(), same)
	if err != nil {
		return finding{}, err
	}
	if !said {
		return vf.checkRelease(ctx, rec, same)
	}
	f, err := vf.releaseFinding(ctx, rec, why, said)
	f.Ref, f.Digest, f.ReleasedBy = n.shown, img.Root.String(), vf.ownerName(n.ref, n.owner, n.repo)
	return f, err
}
