package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/cache/response"
	"github.com/dockchains/dockchain/node/internal/cache/tags"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// privateTTL is how long a repository that refused an anonymous request is asked only with credentials, on behalf
	// of those who have some.
	privateTTL = time.Hour
	// openCheckWait is how long a pull waits to learn whether a manifest is public.
	openCheckWait = time.Second
	// maxLimitWait is how long a request waits for rate limits to end.
	maxLimitWait = 10 * time.Second
	// maxHints limits each cache of what registries answered.
	maxHints = 10_000
)

// hasCredentials reports whether requests to ref's registry on behalf of who may carry credentials.
func (p *Puller) hasCredentials(who access.Requester, ref upstream.Ref) bool {
	return who.Login.IsFor(ref.Repository()) || who.Identity().Node && p.HasLogin(ref)
}

// HasLogin reports whether the node has a login for ref's registry.
func (p *Puller) HasLogin(ref upstream.Ref) bool {
	return p.deps.Registries != nil && p.deps.Registries.HasLogin(ref)
}

// identities returns the identities with which to ask ref's registry on behalf of who, in turn. A client's login comes
// last, because what it fetches is shared least.
func (p *Puller) identities(who access.Requester, ref upstream.Ref) []login.Identity {
	if who.Login.IsFor(ref.Repository()) && !p.deps.Restricted.Has(ref) {
		return []login.Identity{{Node: true}, who.Identity()}
	}
	return []login.Identity{who.Identity()}
}

// ask calls send with each identity, until ref's registry neither refuses nor limits it. It returns what the successful
// request has sent.
func (p *Puller) ask(
	ctx context.Context, ids []login.Identity, ref upstream.Ref, send func(context.Context, access.Registry) error,
) (sent login.Sent, err error) {
	if p.deps.Registries == nil {
		return 0, errdefs.ErrOffline
	}
	for i, id := range ids {
		ctx := ctx
		if i < len(ids)-1 {
			ctx = upstream.Promptly(ctx)
		}
		var trace login.Trace
		err = send(ctx, p.deps.Registries.As(id, &trace))
		if sent = trace.Sent(); sent&login.SentToMirror != 0 {
			p.mirrorLogins.Set(access.HostOf(ref), true)
		}
		isPolicy := response.Of(err).Status == http.StatusPreconditionFailed
		if !id.Node && tags.IsDenial(err) && !isPolicy && !p.tags.IsPartOfOutage(ref, err) {
			p.refusedAnonymous.Set(ref.Repository(), p.deps.Clock.Now())
		}
		// Registries and their proxies turn anonymous requests down with all sorts of statuses.
		if err == nil || upstream.IsAway(err) || id.Node && !isPermanent(err) {
			break
		}
	}
	return sent, err
}

// retryLimited calls try, which requests a manifest, and repeats it after rate limits that end within maxLimitWait. A
// client that can get its own token does not wait, because its login may have a higher limit.
func (p *Puller) retryLimited(ctx context.Context, who access.Requester, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		limit, ok := errors.AsType[*upstream.RateError](err)
		if !ok || upstream.IsPrompt(ctx) || strings.HasPrefix(p.Challenge(who, err), "Bearer ") {
			return err
		}
		wait := max(limit.Until.Sub(p.deps.Clock.Now()), time.Second)
		if wait > maxLimitWait-time.Since(began) || !retry.Sleep(ctx, wait) {
			return err
		}
	}
}

// IsKnownPrivate reports whether ref's repository is expected to refuse anonymous requests. It only saves requests.
func (p *Puller) IsKnownPrivate(ref upstream.Ref) bool {
	at, ok := p.refusedAnonymous.Get(ref.Repository())
	return ok && p.deps.Clock.Now().Sub(at).Abs() < privateTTL || p.deps.Restricted.Has(ref)
}

// ForgetPrivate forgets that ref's repository has refused a request without a login.
func (p *Puller) ForgetPrivate(ref upstream.Ref) { p.refusedAnonymous.Delete(ref.Repository()) }

// Ping checks that ref's host answers as a registry.
func (p *Puller) Ping(ctx context.Context, ref upstream.Ref) error {
	return p.deps.Registries.As(login.Identity{Node: true}, nil).Ping(ctx, ref) // with the client certificate
}

// Check asks ref's registry whether id may read ref, and returns its digest. isOpen means that it took no credentials.
func (p *Puller) Check(
	ctx context.Context, id login.Identity, ref upstream.Ref, kind access.Kind,
) (d digest.Digest, isOpen bool, err error) {
	if p.deps.Registries == nil {
		return "", false, fmt.Errorf("%w: the node is offline", upstream.ErrUnreachable)
	}
	var trace login.Trace
	if registry := p.deps.Registries.As(id, &trace); kind == access.ReadBlob {
		d, err = ref.Digest, registry.CheckBlob(ctx, ref)
	} else {
		d, err = registry.CheckManifest(ctx, ref)
	}
	return d, err == nil && trace.Sent() == 0, err
}

// HasOrigin reports whether the node knows where blob d came from.
func (p *Puller) HasOrigin(d digest.Digest) bool { return p.origins.Of(d) != nil }

// IsOpenIn reports whether ref's repository has served blob d without credentials, as far as this node knows.
func (p *Puller) IsOpenIn(ref upstream.Ref, d digest.Digest) bool {
	return slices.ContainsFunc(p.origins.Of(d), func(o access.Origin) bool {
		return (!o.NeedsLogin() || o.Source == access.FromOldMark) && o.Repository == ref.Repository()
	})
}

// expectsLogin reports whether who's download of the layer or config d will probably need credentials. It goes by the
// manifests that list d, so it only chooses whom to ask first.
func (p *Puller) expectsLogin(who access.Requester, ref upstream.Ref, d digest.Digest) bool {
	if !who.Identity().Node {
		return false
	}
	isOpen, isRedirected := false, false
	for _, m := range p.deps.Pulled.ManifestsWith(ref.Name(), d) {
		isOpen = isOpen || p.IsOpenIn(ref, m.Digest)
		for _, o := range p.origins.Of(m.Digest) {
			isRedirected = isRedirected || o.Source == access.FromRedirect && o.Repository == ref.Repository()
		}
	}
	if !p.hasCredentials(who, ref) {
		return isRedirected && !isOpen
	}
	mirrorNeedsLogin, _ := p.mirrorLogins.Get(access.HostOf(ref))
	return !isOpen || mirrorNeedsLogin || p.IsKnownPrivate(ref)
}

// blobIdentities is like identities, for blob d. The layers of a public image are requested without credentials, so
// that neighbours may have them. Registries count only manifests against that.
func (p *Puller) blobIdentities(who access.Requester, ref upstream.Ref, d digest.Digest) []login.Identity {
	ids := p.identities(who, ref)
	if who.Identity().Node && p.HasLogin(ref) && !p.expectsLogin(who, ref, d) {
		ids = slices.Insert(ids, 0, login.Identity{})
	}
	return ids
}

// noteBlobAnswer records the registry's answer to who's request for blob d, if it concerns the node's own access.
func (p *Puller) noteBlobAnswer(who access.Requester, ref upstream.Ref, d digest.Digest, answer error) {
	if p.usesNodePermits(who, ref) {
		if err := p.recordBlobAccess(ref, d, answer); err != nil {
			p.log.Warn("cannot save the result of a registry access check", "ref", ref, "err", err)
		}
	}
}

// requestBlob requests a range of blob d from ref's registry on behalf of who.
func (p *Puller) requestBlob(
	ctx context.Context, who access.Requester, ref upstream.Ref, d digest.Digest, from, to int64,
) (body io.ReadCloser, origin access.Origin, err error) {
	ids := p.blobIdentities(who, ref, d)
	sent, err := p.ask(ctx, ids, ref, func(ctx context.Context, r access.Registry) (err error) {
		body, err = r.Blob(ctx, ref, d, from, to)
		return err
	})
	p.noteBlobAnswer(who, ref, d, err)
	if err != nil {
		return nil, origin, err
	}
	return body, access.OriginOf(ctx, p.deps.Registries, ref, sent), nil
}

// countUpstream counts n bytes from ref's registry that are not part of a layer's download.
func (p *Puller) countUpstream(ref upstream.Ref, n int64) {
	p.upstreamStats.bytes.Add(n)
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Upstream: n})
}

// Head resolves ref as [upstream.Client.Head] does, on behalf of who. isOpen means that it took no credentials.
func (p *Puller) Head(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (d digest.Digest, isOpen bool, err error) {
	var sent login.Sent
	err = p.retryLimited(ctx, who, func() error {
		sent, err = p.ask(ctx, p.identities(who, ref), ref, func(ctx context.Context, r access.Registry) (err error) {
			d, err = r.Head(ctx, ref)
			return err
		})
		return err
	})
	if isOpen = d != "" && sent == 0; isOpen {
		p.ForgetPrivate(ref)
	}
	return d, isOpen, err
}

// CheckOpen returns the digest of the manifest that ref's registry offers without credentials.
func (p *Puller) CheckOpen(ctx context.Context, ref upstream.Ref) (d digest.Digest, err error) {
	_, err = p.ask(ctx, []login.Identity{{}}, ref, func(ctx context.Context, r access.Registry) (err error) {
		d, err = r.CheckManifest(ctx, ref)
		return err
	})
	if err == nil {
		p.ForgetPrivate(ref)
	}
	return d, err
}

// startOpenCheck runs checkOpen beside who's download of a manifest, if that may use credentials. result waits at most
// openCheckWait, and returns "" unless the manifest is public. The caller must cancel ctx eventually.
func (p *Puller) startOpenCheck(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (result func() digest.Digest) {
	if !p.hasCredentials(who, ref) || p.IsKnownPrivate(ref) {
		return func() digest.Digest { return "" }
	}
	var d digest.Digest
	done := make(chan struct{})
	go func() {
		defer close(done)
		d, _ = p.CheckOpen(upstream.Promptly(ctx), ref)
	}()
	return func() digest.Digest {
		select {
		case <-done:
			return d
		case <-time.After(openCheckWait):
			return ""
		}
	}
}
