package mirror

import (
	"context"
	"errors"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

var errNotShownPublic = errors.New("the registry has not shown that the manifest is public")

// A fetchedDocument is a verified manifest or index that is not stored yet.
type fetchedDocument struct {
	image.Descriptor
	data   []byte
	origin access.Origin
	sent   login.Sent
}

// isFromNamedRepository reports whether the document came from the repository that the request named, and no redirect
// took the login elsewhere. Only then may an anonymous answer of that repository mark the document as public. Otherwise
// a repository could name the digest of somebody else's private document, and redirect the login to it.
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
			return fetchedDocument{}, api.UpstreamError(err)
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
		return doc, api.UpstreamError(err)
	}
	return doc, nil
}

// requestPublicDocument downloads a public document for a requester without credentials. It uses the node's login or a
// mirror of Docker Hub, so that the download does not count against the anonymous pull limit.
//
// It first sends an anonymous HEAD, which registries do not count. That shows that the document is public, and names
// its digest. The node then downloads exactly that digest. Unless the registry is down, every error is
// errNotShownPublic, so the requester learns nothing about what the registry said to the login.
func (p *Puller) requestPublicDocument(
	ctx context.Context, id login.Identity, ref upstream.Ref,
) (fetchedDocument, error) {
	var head login.Trace
	d, err := p.deps.Registries.As(id, &head).Head(ctx, ref)
	if upstream.IsAway(err) {
		return fetchedDocument{}, err
	}
	if err != nil || d == "" || (ref.Digest != "" && ref.Digest != d) {
		return fetchedDocument{}, errNotShownPublic
	}
	ref.Tag, ref.Digest = "", d
	payer := login.Identity{Node: p.deps.Client.HasLogin(ref), SkipMirrors: id.SkipMirrors}
	if id.SkipMirrors && isHub(ref) {
		payer.SkipMirrors = false
		payer.MirrorWait = hubMirrorWait
	}
	doc, err := p.getDocument(upstream.Promptly(ctx), []login.Identity{payer}, ref)
	// Docker Hub's answer to the HEAD decides the origin, although the mirror sent the bytes.
	if err == nil && id.SkipMirrors && doc.sent&login.ViaPassedOnMirror != 0 {
		doc.origin, doc.sent = access.OriginOf(ctx, p.deps.Registries, ref, head.Sent()), head.Sent()
		return doc, nil
	}
	doc.sent |= head.Sent()
	// The node sent no login to that mirror, so the document keeps the origin that it has.
	if doc.origin.IsFromMirror() {
		return doc, nil
	}
	// A mirror that got the login may hold a private document, and anybody who controls the registry's answer could
	// have named its digest. Docker Hub is exempt, because its users cannot make up its answers.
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
