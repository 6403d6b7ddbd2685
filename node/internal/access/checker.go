package access

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/node/internal/response"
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
	SentAt time.Time     // when it was asked, as a result of time.Now
	Stale  bool          // the registry is down, and this is an earlier answer
}

// Deps are the dependencies of a [Checker].
type Deps struct {
	Registries Registries // nil if the node is offline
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

// Check returns an error of package upstream if ref's repository is restricted, and who may not read ref. Serve the
// request for the returned requester, which is Approved if the registry had to agree.
func (c *Checker) Check(ctx context.Context, who Requester, ref upstream.Ref, kind Kind) (Requester, Approval, error) {
	who.Approved = false
	hasLogin := who.Login.IsFor(ref.Repository())
	if !c.deps.Restricted.Has(ref) {
		if !hasLogin {
			return who, Approval{}, nil
		}
		// A rate limit or an outage does not show that the repository is private. Origins protect it if it is.
		if _, err := c.ask(upstream.Promptly(ctx), login.Identity{}, ref, kind); !isPrivate(err) {
			return who, Approval{}, nil
		}
	}
	approve := c.approveWithoutLogin
	if hasLogin {
		approve = c.Approve
	}
	a, err := approve(ctx, who, ref, kind)
	if err == nil {
		err = c.deps.Restricted.add(ref)
	}
	who.Approved = err == nil
	return who, a, err
}

// isPrivate reports whether err is how registries answer an anonymous request for a private image.
func isPrivate(err error) bool {
	isRefusal := errors.Is(err, upstream.ErrDenied) || errors.Is(err, upstream.ErrNotFound)
	return isRefusal && response.Of(err).Form != response.Page
}

// Approve asks the registry whether who may read ref. While the registry is down, an earlier approval counts.
func (c *Checker) Approve(ctx context.Context, who Requester, ref upstream.Ref, kind Kind) (Approval, error) {
	return c.approve(ctx, who.Identity(), ref, kind, false)
}

// approveWithoutLogin is Approve for a requester that has sent no credentials. A client that can log in is told to,
// whatever the reason for a failure: its login may be valid even during an outage.
func (c *Checker) approveWithoutLogin(
	ctx context.Context, who Requester, ref upstream.Ref, kind Kind,
) (Approval, error) {
	needsLogin := fmt.Errorf("%w: %s requires a login", upstream.ErrDenied, ref.Repository())
	canLogIn := c.Challenge(who, needsLogin) != ""
	if at, _ := c.refused.Get(ref.Repository()); canLogIn && c.isWithin(at, reuseTTL) {
		return Approval{}, needsLogin
	}
	a, err := c.approve(ctx, who.Identity(), ref, kind, canLogIn)
	if upstream.IsAccessDenied(err) && who.Role == Local {
		c.refused.Set(ref.Repository(), c.deps.Now())
	}
	if err != nil && canLogIn {
		return Approval{}, needsLogin
	}
	return a, err
}

// approve asks the registry whether id may read ref, and falls back to an earlier approval if the registry is
// down. hasFallback means that the caller would rather get an error than wait for a slow registry.
func (c *Checker) approve(
	ctx context.Context, id login.Identity, ref upstream.Ref, kind Kind, hasFallback bool,
) (Approval, error) {
	last, outlastsOutage := c.approvals.find(id, ref, c.deps.Now())
	if kind != Resolve && c.isWithin(last.Time, reuseTTL) {
		return last, nil
	}
	ask := c.ask
	if hasFallback || outlastsOutage {
		ask = c.askPromptly
	}
	sentAt := time.Now()
	d, err := ask(ctx, id, ref, kind)
	a, isAnswer := c.record(id, ref, sentAt, d, err)
	if isAnswer || ctx.Err() != nil {
		return a, err
	}
	// Look again: the token may have expired during the wait, or another request may have been refused.
	if last, ok := c.approvals.find(id, ref, c.deps.Now()); ok {
		last.Stale = true
		return last, nil
	}
	return Approval{}, err
}

// record remembers the result of id's request for ref, which resolved to d. isAnswer is false for an outage.
func (c *Checker) record(
	id login.Identity, ref upstream.Ref, sentAt time.Time, d digest.Digest, err error,
) (a Approval, isAnswer bool) {
	switch isOwn := response.Of(err).Form != response.Page; {
	case err == nil:
		a = Approval{Digest: d, Time: c.deps.Now(), SentAt: sentAt}
		c.approvals.add(id, ref, a)
		c.silent.Delete(ref.Host)
	case isOwn && upstream.IsAccessDenied(err):
		c.approvals.removeAll(id, ref)
	case isOwn && errors.Is(err, upstream.ErrNotFound):
		c.approvals.remove(id, ref)
	default:
		return a, false
	}
	return a, true
}

// RecordDownload counts the registry's answer to id's download of the blob ref as a check.
func (c *Checker) RecordDownload(id login.Identity, ref upstream.Ref, answer error) {
	c.record(id, ref, time.Now(), ref.Digest, answer)
}

// WasApproved reports whether the registry has approved who's login for ref, and has not refused it since.
func (c *Checker) WasApproved(who Requester, ref upstream.Ref) bool {
	last, _ := c.approvals.find(who.Identity(), ref, c.deps.Now())
	return last.Digest != ""
}

func (c *Checker) ask(ctx context.Context, id login.Identity, ref upstream.Ref, kind Kind) (digest.Digest, error) {
	switch {
	case c.deps.Registries == nil:
		return "", fmt.Errorf("%w: the node is offline", upstream.ErrUnreachable)
	case kind == ReadBlob:
		return ref.Digest, c.deps.Registries.As(id, nil).CheckBlob(ctx, ref)
	}
	return c.deps.Registries.As(id, nil).CheckManifest(ctx, ref)
}

// askPromptly is ask with a timeout, and without retries.
func (c *Checker) askPromptly(
	ctx context.Context, id login.Identity, ref upstream.Ref, kind Kind,
) (digest.Digest, error) {
	timeout := answerTimeout
	if at, _ := c.silent.Get(ref.Host); c.isWithin(at, outageTTL) {
		timeout = recoveryTimeout
	}
	asking, cancel := context.WithTimeout(upstream.Promptly(ctx), timeout)
	defer cancel()
	d, err := c.ask(asking, id, ref, kind)
	if timeout == answerTimeout && asking.Err() != nil && ctx.Err() == nil {
		c.silent.Set(ref.Host, c.deps.Now())
	}
	return d, err
}

func (c *Checker) isWithin(t time.Time, ttl time.Duration) bool {
	return c.deps.Now().Sub(t).Abs() < ttl
}

// Challenge returns the WWW-Authenticate header with which to answer who, whose request failed with err. It
// returns "" if logging in would not help.
func (c *Checker) Challenge(who Requester, err error) string {
	denied := upstream.IsAccessDenied(err) || errors.Is(err, login.ErrHelperFailed)
	// Some registries hide private images behind 404, and logins have higher rate limits.
	if !denied && !errors.Is(err, upstream.ErrNotFound) && !errors.Is(err, upstream.ErrRateLimited) {
		return ""
	}
	client := who.Login
	ref, err := upstream.ParseRef(client.Repository())
	if err != nil || c.deps.Registries == nil {
		return ""
	}
	switch challenge := c.deps.Registries.Challenge(ref); {
	case !client.IsFor(ref.Repository()):
		return challenge
	case response.Of(err).Status == http.StatusPreconditionFailed: // a policy, whose reason the client should see
	case denied && client.HasToken() && strings.HasPrefix(challenge, "Bearer "):
		// This makes containerd get a new token, once (core/remotes/docker/authorizer.go).
		return challenge + `,error="invalid_token"`
	}
	return "" // containerd would repeat a wrong password five times, which could lock the account
}
