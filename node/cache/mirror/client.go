package mirror

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const (
	// privateTTL is how long a repository counts as private after it has refused an anonymous request. During that
	// time, requesters with credentials skip the anonymous attempt.
	privateTTL = time.Hour
	// openCheckWait is how long a pull waits to learn whether a manifest is public.
	openCheckWait = time.Second
	// maxLimitWait is how long a request waits for rate limits to end.
	maxLimitWait = 10 * time.Second
	// maxHints limits the entries of each in-memory cache of registries' answers, such as which repositories are
	// private.
	maxHints = 10_000
)

// ClientDeps are the dependencies of [Client].
type ClientDeps struct {
	Clock      clock.Source
	Registries access.Registries // nil if the node is offline
	Restricted *access.Repositories
	Origins    *access.Origins
	Pulled     *pulled.Index
	Answers    *tags.Answers
}

// A Client asks registries on behalf of requesters. It chooses the login, and remembers which repositories need one.
type Client struct {
	deps             ClientDeps
	refusedAnonymous *lru.LRU[string, time.Time] // by repository
	mirrorLogins     *lru.LRU[string, bool]      // registries whose mirror takes credentials
}

// NewClient returns a Client.
func NewClient(deps ClientDeps) *Client {
	return &Client{
		deps:             deps,
		refusedAnonymous: lru.New[string, time.Time](maxHints),
		mirrorLogins:     lru.New[string, bool](maxHints),
	}
}

// HasCredentials reports whether requests to ref's registry on behalf of who may carry credentials.
func (c *Client) HasCredentials(who access.Requester, ref upstream.Ref) bool {
	return who.Login.IsFor(ref.Repository()) || (who.Identity().Node && c.HasLogin(ref))
}

// HasLogin reports whether the node has a login for ref's registry.
func (c *Client) HasLogin(ref upstream.Ref) bool {
	return c.deps.Registries != nil && c.deps.Registries.HasLogin(ref)
}

// identities returns the credentials to try at ref's registry on behalf of who, in order. A client's own login comes
// last, because bytes that are fetched with it may be shared with the fewest other requesters.
func (c *Client) identities(who access.Requester, ref upstream.Ref) []login.Identity {
	if who.Login.IsFor(ref.Repository()) && !c.deps.Restricted.Has(ref) {
		return []login.Identity{{Node: true}, who.Identity()}
	}
	return []login.Identity{who.Identity()}
}

// ask calls send with each identity in turn. It stops at a success, if the registry is unreachable, or if a request
// with the node's credentials fails for another reason than a refusal, a 404 or a rate limit. It returns which
// credentials the last request carried, and remembers if the repository refused an anonymous one.
func (c *Client) ask(
	ctx context.Context, ids []login.Identity, ref upstream.Ref, send func(context.Context, access.Registry) error,
) (sent login.Sent, err error) {
	if c.deps.Registries == nil {
		return 0, api.ErrOffline
	}
	for i, id := range ids {
		ctx := ctx
		if i < len(ids)-1 {
			ctx = upstream.Promptly(ctx)
		}
		var trace login.Trace
		err = send(ctx, c.deps.Registries.As(id, &trace))
		if sent = trace.Sent(); sent&login.SentToMirror != 0 {
			c.mirrorLogins.Set(access.HostOf(ref), true)
		}
		res := response.Of(err)
		needsLogin := tags.IsDenial(err) && res.Status != http.StatusPreconditionFailed && !res.SkippedMirrors
		if !id.Node && needsLogin && !c.deps.Answers.IsPartOfOutage(ref, err) {
			c.refusedAnonymous.Set(ref.Repository(), c.deps.Clock.Now())
		}
		// Registries and their proxies turn anonymous requests down with all sorts of statuses.
		if err == nil || upstream.IsAway(err) || (id.Node && !isPermanent(err)) {
			break
		}
	}
	return sent, err
}

// retryLimited calls try, which requests a manifest, and repeats it after rate limits that end within maxLimitWait. It
// does not wait if the client can be sent a Bearer challenge instead, because the client's own login may have a higher
// limit.
func (c *Client) retryLimited(ctx context.Context, who access.Requester, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		limit, ok := errors.AsType[*upstream.RateError](err)
		if !ok || upstream.IsPrompt(ctx) || strings.HasPrefix(c.Challenge(who, err), "Bearer ") {
			return err
		}
		wait := max(limit.Until.Sub(c.deps.Clock.Now()), time.Second)
		if wait > maxLimitWait-time.Since(began) || !retry.Sleep(ctx, wait) {
			return err
		}
	}
}

// IsKnownPrivate reports whether ref's repository is expected to refuse anonymous requests: it has done so within
// privateTTL, or it is restricted. This is a hint that saves requests. A false result does not show that the repository
// is public.
func (c *Client) IsKnownPrivate(ref upstream.Ref) bool {
	at, ok := c.refusedAnonymous.Get(ref.Repository())
	return (ok && c.deps.Clock.Now().Sub(at).Abs() < privateTTL) || c.deps.Restricted.Has(ref)
}

// ForgetPrivate forgets that ref's repository has refused a request without a login.
func (c *Client) ForgetPrivate(ref upstream.Ref) { c.refusedAnonymous.Delete(ref.Repository()) }

// Ping checks that ref's host answers as a registry.
func (c *Client) Ping(ctx context.Context, ref upstream.Ref) error {
	return c.deps.Registries.As(login.Identity{Node: true}, nil).Ping(ctx, ref) // with the client certificate
}

// Check asks ref's registry whether id may read ref, and returns its digest.
func (c *Client) Check(
	ctx context.Context, id login.Identity, ref upstream.Ref, kind access.Kind,
) (d digest.Digest, sent login.Sent, err error) {
	if c.deps.Registries == nil {
		return "", 0, fmt.Errorf("%w: the node is offline", api.ErrRegistryUnreachable)
	}
	var trace login.Trace
	if registry := c.deps.Registries.As(id, &trace); kind == access.ReadBlob {
		d, err = ref.Digest, registry.CheckBlob(ctx, ref)
	} else {
		d, err = registry.CheckManifest(ctx, ref)
	}
	return d, trace.Sent(), err
}

// checkManifest returns nil if ref's repository offers the manifest or index to who. It downloads it only if the answer
// to a HEAD request is inconclusive.
func (c *Client) checkManifest(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	return c.retryLimited(ctx, who, func() error {
		_, err := c.ask(ctx, c.identities(who, ref), ref, func(ctx context.Context, r access.Registry) error {
			_, err := r.CheckManifest(ctx, ref)
			return err
		})
		return err
	})
}

// HasOrigin reports whether the node knows where blob d came from.
func (c *Client) HasOrigin(d digest.Digest) bool { return c.deps.Origins.Of(d) != nil }

// IsOpenIn reports whether ref's repository has served blob d without credentials, as far as this node knows.
func (c *Client) IsOpenIn(ref upstream.Ref, d digest.Digest) bool {
	return slices.ContainsFunc(c.deps.Origins.Of(d), func(o access.Origin) bool {
		return (!o.NeedsLogin() || o.Source == access.FromOldMark) && o.Repository == ref.Repository()
	})
}

// IsOnlyFromMirror reports whether a passed-on mirror has served blob d for ref's repository, and the registry itself
// has not yet shown that d is public there. The mirror may have used a login of its own.
func (c *Client) IsOnlyFromMirror(ref upstream.Ref, d digest.Digest) bool {
	open := slices.DeleteFunc(slices.Clone(c.deps.Origins.Of(d)), func(o access.Origin) bool {
		return o.NeedsLogin() || o.Repository != ref.Repository()
	})
	return slices.ContainsFunc(open, access.Origin.IsFromMirror) && !slices.ContainsFunc(open, access.Origin.IsConfirmed)
}

// expectsLogin reports whether who's download of the layer or config d will probably need credentials. It guesses from
// the origins of the manifests that list d. A public manifest can list a private layer, so the result only chooses whom
// to ask first, and grants no access.
func (c *Client) expectsLogin(who access.Requester, ref upstream.Ref, d digest.Digest) bool {
	if !who.Identity().Node {
		return false
	}
	isOpen, isRedirected := false, false
	for _, m := range c.deps.Pulled.ManifestsWith(ref.Name(), d) {
		isOpen = isOpen || c.IsOpenIn(ref, m.Digest)
		for _, o := range c.deps.Origins.Of(m.Digest) {
			isRedirected = isRedirected || (o.Source == access.FromRedirect && o.Repository == ref.Repository())
		}
	}
	if !c.HasCredentials(who, ref) {
		return isRedirected && !isOpen
	}
	mirrorNeedsLogin, _ := c.mirrorLogins.Get(access.HostOf(ref))
	return !isOpen || mirrorNeedsLogin || c.IsKnownPrivate(ref)
}

// blobIdentities returns the credentials to try for the layer or config d, in order. They are the same as for who's
// other requests, but for a public image an anonymous request comes first, so that the layer counts as public and
// neighbours may have it. That uses up no anonymous pull limit, because registries count only manifests.
func (c *Client) blobIdentities(who access.Requester, ref upstream.Ref, d digest.Digest) []login.Identity {
	ids := c.identities(who, ref)
	if who.Identity().Node && c.HasLogin(ref) && !c.expectsLogin(who, ref, d) {
		ids = slices.Insert(ids, 0, login.Identity{})
	}
	return ids
}

// Head sends a HEAD request for ref on behalf of who. It returns the unverified digest that the registry reports, and
// which credentials the request carried. If the registry reports no digest, d is "", and err may be nil.
func (c *Client) Head(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (d digest.Digest, sent login.Sent, err error) {
	err = c.retryLimited(ctx, who, func() error {
		sent, err = c.ask(ctx, c.identities(who, ref), ref, func(ctx context.Context, r access.Registry) (err error) {
			d, err = r.Head(ctx, ref)
			return err
		})
		return err
	})
	if d != "" && sent.IsAnonymous() {
		c.ForgetPrivate(ref)
	}
	return d, sent, err
}

// An OpenManifest is a manifest that a registry or its mirror offers without credentials.
type OpenManifest struct {
	Digest digest.Digest
	// Origin is the origin that the anonymous answer gives the manifest.
	Origin access.Origin
}

// CheckOpen returns the manifest that who would get for ref without credentials.
func (c *Client) CheckOpen(ctx context.Context, who access.Requester, ref upstream.Ref) (OpenManifest, error) {
	var d digest.Digest
	ids := []login.Identity{who.Identity().Anonymous()}
	sent, err := c.ask(ctx, ids, ref, func(ctx context.Context, r access.Registry) (err error) {
		d, err = r.CheckManifest(ctx, ref)
		return err
	})
	if err != nil {
		return OpenManifest{}, err
	}
	c.ForgetPrivate(ref)
	return OpenManifest{d, access.OriginOf(ctx, c.deps.Registries, ref, sent)}, nil
}

// startOpenCheck asks for the manifest ref without credentials, in the background while who downloads it, to learn
// whether it is public. It does nothing if the download has no credentials, or the repository is known to be private.
// result waits at most openCheckWait, and is zero unless the manifest is public. The caller must cancel ctx eventually.
func (c *Client) startOpenCheck(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (result func() OpenManifest) {
	if !c.HasCredentials(who, ref) || c.IsKnownPrivate(ref) {
		return func() OpenManifest { return OpenManifest{} }
	}
	var open OpenManifest
	done := make(chan struct{})
	go func() {
		defer close(done)
		open, _ = c.CheckOpen(upstream.Promptly(ctx), who, ref)
	}()
	return func() OpenManifest {
		select {
		case <-done:
			return open
		case <-time.After(openCheckWait):
			return OpenManifest{}
		}
	}
}

// Challenge returns the WWW-Authenticate header to send to a client whose request failed with err, so that it logs in
// and tries again. It returns "" if the client is not to be asked for a login.
func (c *Client) Challenge(who access.Requester, err error) string {
	return access.Challenge(c.deps.Registries, who, err)
}

// IsThisMachine reports whether ref's registry is on this machine, as localhost:5000 is. Such a name means a different
// registry on every node.
func (c *Client) IsThisMachine(ctx context.Context, ref upstream.Ref) bool {
	return c.deps.Registries != nil && c.deps.Registries.IsThisMachine(ctx, ref)
}
