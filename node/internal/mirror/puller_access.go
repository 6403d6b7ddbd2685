package mirror

import (
	"context"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// IsCached reports whether the bucket store.Upstream has an image or a tag of ref's repository.
func IsCached(tx kv.Txn, ref upstream.Ref) bool {
	for _, prefix := range []string{ImageKey + ref.Name() + "@", TagKey + ref.Repository() + ":"} {
		for range kv.Keys(tx, prefix, "") {
			return true
		}
	}
	return false
}

// CheckAccess returns an error if the repository name is restricted, and its registry does not let the caller read
// blob d. [Puller.OpenUpstream] checks the same.
func (p *Puller) CheckAccess(ctx context.Context, who access.Requester, name string, d digest.Digest) error {
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil || !p.deps.Restricted.Has(ref) {
		return nil //nolint:nilerr // OpenUpstream reports an invalid name
	}
	want, _ := p.deps.Grants.Granted(name, d)
	_, _, err = p.checkAccess(ctx, who, ref, accessKind(want))
	return err
}

func accessKind(d image.Descriptor) access.Kind {
	if isDocument(d) {
		return access.ReadManifest
	}
	return access.ReadBlob
}

// checkAccess calls [access.Checker.Check].
func (p *Puller) checkAccess(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind,
) (access.Requester, access.Approval, error) {
	who, approval, err := p.deps.Access.Check(ctx, who, ref, kind)
	if err != nil {
		err = wrapTimeout(ctx, errdefs.UpstreamError(err))
	}
	return who, approval, err
}

// challenge returns the header that asks who, whose request failed with err, to log in and try again, or "".
func (p *Puller) challenge(who access.Requester, err error) string {
	return p.deps.Access.Challenge(who, err)
}

// explainDenial says why the node's logins did not help who.
func explainDenial(who access.Requester, name string, err error) error {
	if who.Role == access.Local || !upstream.IsAccessDenied(err) {
		return err
	}
	why := "this node gives other machines only images that need none"
	if who.Role == access.User {
		why = "you may not use the logins of this node (its owner sets --logins-for)"
	}
	host, _, _ := strings.Cut(name, "/")
	return fmt.Errorf("%w: %s requires a login for %s, and %s", errdefs.ErrUpstreamDenied, host, name, why)
}

// pullApprovedTag returns the image to which the registry has resolved the tag ref for this caller. It bypasses
// [Tags.Resolve], whose queries and results all callers share.
func (p *Puller) pullApprovedTag(
	ctx context.Context, who access.Requester, ref upstream.Ref, a access.Approval,
) (transfers.Pulled, error) {
	root, err := p.Document(ctx, who, upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: a.Digest})
	if err != nil {
		return transfers.Pulled{}, err
	}
	if a.Stale {
		p.tags.unreachable.countStale(ref)
		return transfers.Pulled{Root: root, Stale: a.Time.UTC()}, nil
	}
	p.tags.markReachable(ref)
	p.tags.recordSuccess(ref)
	return transfers.Pulled{Root: root}, p.tags.save(who, ref, TagRecord{Root: root, Checked: a.Time.UTC()})
}
