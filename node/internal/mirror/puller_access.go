package mirror

import (
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/login"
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
func (p *Puller) CheckAccess(ctx context.Context, name string, d digest.Digest) error {
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil || !p.deps.Restricted.Has(ref) {
		return nil //nolint:nilerr // OpenUpstream reports an invalid name
	}
	want, _ := p.deps.Grants.Granted(name, d)
	_, _, err = p.checkAccess(ctx, ref, accessKind(want))
	return err
}

func accessKind(d image.Descriptor) access.Kind {
	if image.IsManifest(d.MediaType) || image.IsIndex(d.MediaType) {
		return access.ReadManifest
	}
	return access.ReadBlob
}

// checkAccess calls [access.Checker.Check], if this node checks its clients' access.
func (p *Puller) checkAccess(
	ctx context.Context, ref upstream.Ref, kind access.Kind,
) (context.Context, access.Approval, error) {
	if p.deps.Access == nil {
		return ctx, access.Approval{}, nil
	}
	ctx, approval, err := p.deps.Access.Check(ctx, ref, kind)
	if err != nil {
		return ctx, approval, wrapTimeout(ctx, errdefs.UpstreamError(err))
	}
	return ctx, approval, nil
}

// isChallenged reports whether the client whose request failed with err will be asked to log in and try again.
func (p *Puller) isChallenged(ctx context.Context, err error) bool {
	return p.deps.Access != nil && p.deps.Access.Challenge(ctx, err) != ""
}

// pullApprovedTag returns the image to which the registry has resolved the tag ref for this caller. It bypasses
// [Tags.Resolve], whose queries and results all callers share.
func (p *Puller) pullApprovedTag(ctx context.Context, ref upstream.Ref, a access.Approval) (transfers.Pulled, error) {
	root, err := p.Document(ctx, upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: a.Digest})
	if err != nil {
		return transfers.Pulled{}, err
	}
	if a.Stale {
		p.tags.unreachable.countStale(ref)
		return transfers.Pulled{Root: root, Stale: a.Time.UTC()}, nil
	}
	p.tags.markReachable(ref)
	p.tags.recordSuccess(ref)
	return transfers.Pulled{Root: root}, p.tags.save(ref, TagRecord{Root: root, Checked: a.Time.UTC()})
}

// A blobPermit records that members may send this node a blob which they got from the registry host.
type blobPermit struct {
	host  string
	until time.Time
}

// restrictedVisibility returns the Visibility of a restricted repository. Members get a permit for each blob that the
// registry lets the client read. A permit for the manifest would cover too much: its author can list any digest.
func (p *Puller) restrictedVisibility(ref upstream.Ref) *Visibility {
	o := KnownVisibility(AudienceAuthenticated)
	o.host = hostOf(ref)
	o.authorize = func(ctx context.Context, q blobAccess) (*permitOffer, bool) {
		blob := upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: q.blob.Digest}
		if q.isDocument || len(p.deps.Site.membersIn(q.scope)) == 0 {
			return nil, false
		}
		if _, _, err := p.checkAccess(ctx, blob, access.ReadBlob); err != nil {
			p.log.Debug("no permit for a blob behind a login", "ref", blob, "err", err)
			return nil, false
		}
		now := time.Now()
		until := now.Add(permitOfferTTL + p.deps.Site.cfg.AnswerWithin + peerPermitTTL)
		p.blobPermits.Set(blob.Digest, blobPermit{o.host, until})
		return &permitOffer{permitMessage{Name: ref.Name(), Digest: blob.Digest, Blob: true}, now}, true
	}
	return p.withGuards(o, ref)
}

// withCheckedLogin removes the client's credentials from ctx unless ref's repository is restricted. Downloads from
// other repositories may be shared with anybody.
func (p *Puller) withCheckedLogin(ctx context.Context, ref upstream.Ref) context.Context {
	if p.deps.Restricted.Has(ref) {
		return ctx
	}
	return login.WithClient(ctx, login.Client{})
}
