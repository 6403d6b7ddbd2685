// Package access lets a registry decide which clients of a node may read its private images, even if they are cached.
//
// The node relays the registry's challenge, and passes the client's answer back to that registry:
//
//	client                       node                         registry
//	HEAD manifests/1.0        →  HEAD, with no login       →  401, WWW-Authenticate
//	                          ←  401, WWW-Authenticate
//	HEAD, with Authorization  →  HEAD, with Authorization  →  200
//	GET blobs/sha256:…        →  GET one byte of it        →  206
//	                          ←  the blob, from any source
//
// A repository that needed a client's login becomes restricted. From then on, the registry is asked about every
// manifest and blob of it, for every caller. While the registry is down, a login may read only what the registry has
// recently let the same login read.
//
// Only the names of restricted repositories are stored. Credentials live as long as their requests and downloads.
package access

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// reuseTTL is how long a registry's answer counts for the further requests of a pull.
	reuseTTL = 10 * time.Second
	// answerTimeout is how long a registry may stay silent if the node can do without its answer. For the next
	// outageTTL it gets only recoveryTimeout, so that the requests of a pull do not each wait in full.
	answerTimeout   = 5 * time.Second
	recoveryTimeout = 300 * time.Millisecond
	outageTTL       = 30 * time.Second
	// maxRecent limits the remembered outages, and the remembered refusals of the node.
	maxRecent = 1024
)

// Registries asks registries with the credentials of the [login.Client] in the context, or else with the node's. It is
// implemented by [upstream.Client].
type Registries interface {
	CheckManifest(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	CheckBlob(ctx context.Context, ref upstream.Ref) error
	Challenge(ref upstream.Ref) string
}

// A Kind says what a caller wants to do with a reference.
type Kind int

const (
	// Resolve begins a pull, by tag or by digest. It never reuses an answer while the registry is up.
	Resolve Kind = iota
	// ReadManifest reads a manifest or an index.
	ReadManifest
	// ReadBlob reads a layer or a config.
	ReadBlob
)

// An Approval is a registry's consent to a request. It is zero if the repository is not restricted.
type Approval struct {
	Digest digest.Digest // the content that the caller may read
	Time   time.Time     // when the registry agreed
	Stale  bool          // the registry is down, and this is an earlier answer
}

// Deps are the dependencies of a [Checker].
type Deps struct {
	Registries Registries
	Restricted *Repositories
	Now        func() time.Time
}

// A Checker checks requests for restricted repositories. It is safe for concurrent use.
type Checker struct {
	deps      Deps
	approvals *approvals
	silent    *cache.LRU[string, time.Time] // when each host last timed out
	refused   *cache.LRU[string, time.Time] // when each repository last refused the node's own access
}

// NewChecker returns a Checker. loginValid is how long an approval counts while its registry is down.
func NewChecker(loginValid time.Duration, deps Deps) *Checker {
	return &Checker{
		deps:      deps,
		approvals: newApprovals(loginValid),
		silent:    cache.New[string, time.Time](maxRecent),
		refused:   cache.New[string, time.Time](maxRecent),
	}
}

// Check returns an error of package upstream unless the caller may read ref. Serve the request with the returned
// context. It has the client's credentials only if the repository is restricted, so that nothing that needs them is
// cached as public.
func (c *Checker) Check(ctx context.Context, ref upstream.Ref, kind Kind) (context.Context, Approval, error) {
	hasLogin := login.ClientFrom(ctx).IsFor(ref.Repository())
	if !c.deps.Restricted.Has(ref) {
		if !hasLogin {
			return ctx, Approval{}, nil
		}
		if _, err := c.ask(upstream.Anonymously(ctx), ref, kind); err == nil {
			return login.WithClient(ctx, login.Client{}), Approval{}, nil
		}
	}
	approve := c.approveNode
	if hasLogin {
		approve = c.approveClient
	}
	a, err := approve(ctx, ref, kind)
	if err == nil {
		err = c.deps.Restricted.add(ref)
	}
	return ctx, a, err
}

func (c *Checker) approveClient(ctx context.Context, ref upstream.Ref, kind Kind) (Approval, error) {
	return c.approve(ctx, login.ClientFrom(ctx), ref, kind, false)
}

// approveNode checks the node's own access, for a caller without credentials. A client that can log in is told to,
// whatever the reason for a failure: its login may be valid even during an outage.
func (c *Checker) approveNode(ctx context.Context, ref upstream.Ref, kind Kind) (Approval, error) {
	needsLogin := fmt.Errorf("%w: %s requires a login", upstream.ErrDenied, ref.Repository())
	canLogIn := c.Challenge(ctx, needsLogin) != ""
	if at, _ := c.refused.Get(ref.Repository()); canLogIn && c.isWithin(at, reuseTTL) {
		return Approval{}, needsLogin
	}
	a, err := c.approve(ctx, login.Client{}, ref, kind, canLogIn)
	if upstream.IsAccessDenied(err) {
		c.refused.Set(ref.Repository(), c.deps.Now())
	}
	if err != nil && canLogIn {
		return Approval{}, needsLogin
	}
	return a, err
}

// approve asks the registry whether client may read ref, and falls back to an earlier approval if the registry is
// down. hasFallback means that the caller would rather get an error than wait for a slow registry.
func (c *Checker) approve(
	ctx context.Context, client login.Client, ref upstream.Ref, kind Kind, hasFallback bool,
) (Approval, error) {
	last, outlastsOutage := c.approvals.find(client, ref, c.deps.Now())
	if kind != Resolve && c.isWithin(last.Time, reuseTTL) {
		return last, nil
	}
	ask := c.ask
	if hasFallback || outlastsOutage {
		ask = c.askPromptly
	}
	d, err := ask(ctx, ref, kind)
	switch {
	case err == nil:
		a := Approval{Digest: d, Time: c.deps.Now()}
		c.approvals.add(client, ref, a)
		c.silent.Delete(ref.Host)
		return a, nil
	case upstream.IsAccessDenied(err):
		c.approvals.removeAll(client, ref)
	case errors.Is(err, upstream.ErrNotFound):
		c.approvals.remove(client, ref)
	case ctx.Err() == nil:
		// Look again: the token may have expired during the wait, or another request may have been refused.
		if last, ok := c.approvals.find(client, ref, c.deps.Now()); ok {
			last.Stale = true
			return last, nil
		}
	}
	return Approval{}, err
}

func (c *Checker) ask(ctx context.Context, ref upstream.Ref, kind Kind) (digest.Digest, error) {
	if kind == ReadBlob {
		return ref.Digest, c.deps.Registries.CheckBlob(ctx, ref)
	}
	return c.deps.Registries.CheckManifest(ctx, ref)
}

// askPromptly is ask with a timeout, and without retries.
func (c *Checker) askPromptly(ctx context.Context, ref upstream.Ref, kind Kind) (digest.Digest, error) {
	timeout := answerTimeout
	if at, _ := c.silent.Get(ref.Host); c.isWithin(at, outageTTL) {
		timeout = recoveryTimeout
	}
	asking, cancel := context.WithTimeout(upstream.Promptly(ctx), timeout)
	defer cancel()
	d, err := c.ask(asking, ref, kind)
	if timeout == answerTimeout && asking.Err() != nil && ctx.Err() == nil {
		c.silent.Set(ref.Host, c.deps.Now())
	}
	return d, err
}

func (c *Checker) isWithin(t time.Time, ttl time.Duration) bool {
	return c.deps.Now().Sub(t).Abs() < ttl
}

// Challenge returns the WWW-Authenticate header with which to answer the [login.Client] in ctx, whose request failed
// with err. It returns "" if logging in would not help.
func (c *Checker) Challenge(ctx context.Context, err error) string {
	denied := upstream.IsAccessDenied(err)
	if !denied && !errors.Is(err, upstream.ErrNotFound) { // some registries hide private images behind 404
		return ""
	}
	client := login.ClientFrom(ctx)
	ref, err := upstream.ParseRef(client.Repository())
	if err != nil {
		return ""
	}
	switch challenge := c.deps.Registries.Challenge(ref); {
	case !client.IsFor(ref.Repository()):
		return challenge
	case denied && client.HasToken() && strings.HasPrefix(challenge, "Bearer "):
		// This makes containerd get a new token, once (core/remotes/docker/authorizer.go).
		return challenge + `,error="invalid_token"`
	}
	return "" // containerd would repeat a wrong password five times, which could lock the account
}
