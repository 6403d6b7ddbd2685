package mirror

import (
	"context"
	"errors"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

var errNotShownPublic = errors.New("the registry has not shown that the manifest is public")

// A fetchedDocument is a verified manifest or index that is not stored yet.
type fetchedDocument struct {
	image.Descriptor
	data   []byte
	origin access.Origin
	sent   login.Sent
}

// isFromNamedRepository reports whether no redirect has led a login elsewhere. Only then can the repository's word make
// the document public, because anybody can name any digest.
func (doc fetchedDocument) isFromNamedRepository() bool {
	return doc.origin.Source == access.FromRegistry && doc.sent&login.SentRedirected == 0
}

// requestDocument downloads a manifest or index from ref's registry on behalf of who.
func (p *Puller) requestDocument(ctx context.Context, who access.Requester, ref upstream.Ref) (fetchedDocument, error) {
	mayBePublic := !who.Identity().Node && !p.deps.Client.IsKnownPrivate(ref)
	if mayBePublic && (p.deps.Client.HasLogin(ref) || p.mayUseHubMirror(ctx, who, ref)) {
		doc, err := p.requestPublicDocument(ctx, who.Identity(), ref)
		if err == nil {
			return doc, nil
		}
		if !errors.Is(err, errNotShownPublic) {
			return fetchedDocument{}, errdefs.UpstreamError(err)
		}
	}
	doc, err := p.getDocument(ctx, p.deps.Client.identities(who, ref), ref)
	if ref.Digest != "" && p.usesNodePermits(who, ref) {
		p.recordAccess(ref, err)
	}
	if ref.Digest != "" { // the resolver records the results of tags
		p.deps.Tags.RecordLoginResult(who, ref, err)
	}
	if err != nil {
		return doc, errdefs.UpstreamError(err)
	}
	return doc, nil
}

// requestPublicDocument lets the node's login, or a mirror of Docker Hub, pay for a document that anybody may read. An
// anonymous HEAD, which registries do not count, names the digest, and the node fetches exactly that. Unless the
// registry is down, every error is errNotShownPublic, so the requester learns nothing that was said to the login.
func (p *Puller) requestPublicDocument(
	ctx context.Context, id login.Identity, ref upstream.Ref,
) (fetchedDocument, error) {
	var head login.Trace
	d, err := p.deps.Registries.As(id, &head).Head(ctx, ref)
	if upstream.IsAway(err) {
		return fetchedDocument{}, err
	}
	if err != nil || d == "" || ref.Digest != "" && ref.Digest != d {
		return fetchedDocument{}, errNotShownPublic
	}
	ref.Tag, ref.Digest = "", d
	payer := login.Identity{Node: p.deps.Client.HasLogin(ref), SkipMirrors: id.SkipMirrors && !isHub(ref)}
	doc, err := p.getDocument(upstream.Promptly(ctx), []login.Identity{payer}, ref)
	if err == nil && id.SkipMirrors && doc.sent&login.ViaPassedOnMirror != 0 { // the answer is Hub's, whoever sent the bytes
		doc.origin, doc.sent = access.OriginOf(ctx, p.deps.Registries, ref, head.Sent()), head.Sent()
		return doc, nil
	}
	doc.sent |= head.Sent()
	if doc.origin.IsFromMirror() { // it took no login
		return doc, nil
	}
	// A mirror may hold a private document whose digest another host has named. Docker Hub's users cannot do that.
	isFromOtherHost := doc.sent&login.SentToMirror != 0 && !isHub(ref)
	if err != nil || !doc.isFromNamedRepository() || isFromOtherHost {
		return fetchedDocument{}, errNotShownPublic
	}
	doc.origin = access.OriginOf(ctx, p.deps.Registries, ref, head.Sent())
	return doc, nil
}

// getDocument downloads a manifest or index with the first of ids that the registry accepts.
func (p *Puller) getDocument(
	ctx context.Context, ids []login.Identity, ref upstream.Ref,
) (doc fetchedDocument, err error) {
	sent, err := p.deps.Client.ask(ctx, ids, ref, func(ctx context.Context, r access.Registry) (err error) {
		doc.Descriptor, doc.data, err = r.Manifest(ctx, ref)
		return err
	})
	if err != nil {
		return doc, err
	}
	if sent.IsAnonymous() {
		p.deps.Client.ForgetPrivate(ref)
	}
	p.countUpstream(ref, doc.Size)
	doc.origin, doc.sent = access.OriginOf(ctx, p.deps.Registries, ref, sent), sent
	return doc, nil
}
