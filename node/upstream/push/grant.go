package push

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/node/upstream/authorretry"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// An account is one login for the registry, or anonymous access.
type account struct {
	pull, push *grant
	// ignoresMounts is set once a mount has got no answer. Waiting for each source would exceed the time limit.
	ignoresMounts atomic.Bool

	mu      sync.Mutex
	sources map[string]*source // by repository
}

// findAccounts returns the saved logins for the repository, or else anonymous access. They are usable despite an error.
func findAccounts(reg *registry) (accounts []*account, _ error) {
	secrets, err := new(login.Reader).Lookup(reg.loginHost, reg.repo)
	if len(secrets) == 0 {
		secrets = []login.Secret{{}}
	}
	for _, secret := range secrets {
		accounts = append(accounts, &account{
			pull:    newGrant(reg, secret, login.PullScope(reg.repo)),
			push:    newGrant(reg, secret, login.PushScope(reg.repo)),
			sources: map[string]*source{},
		})
	}
	return accounts, err
}

// A grant sends requests with one login and one set of scopes. Its requests share a token.
type grant struct {
	registry   *registry
	secret     login.Secret
	scopes     []string
	hasWritten atomic.Bool

	lock    *semaphore.Weighted // guards the rest, and is held while a token is requested
	demand  *login.Demand       // from the last rejection; nil before one
	header  string
	expires time.Time
	denial  error // the token server's; asking again with a wrong password could lock the account
}

func newGrant(reg *registry, secret login.Secret, scopes ...string) *grant {
	return &grant{registry: reg, secret: secret, scopes: scopes, lock: semaphore.NewWeighted(1)}
}

// do sends q, and repeats it after transient failures.
func (g *grant) do(ctx context.Context, q request) (res *http.Response, _ error) {
	err := g.retry(ctx, func() (err error) {
		res, err = g.send(ctx, q)
		return err
	})
	return res, err
}

// retry calls attempt until it succeeds or fails for good. It is the only place where failed requests are repeated.
func (g *grant) retry(ctx context.Context, attempt func() error) error {
	rejections, hasTurn := 0, false
	isTransient := func(err error) bool {
		// A missing right looks like an expired token. So a request gets one new token, unless its right is proven.
		isProven := isWrite(err) && g.hasWritten.Load()
		isExpired := mayHaveExpired(err) && (rejections == 1 || isProven)
		return isExpired || isRateLimited(err) || isFault(err)
	}
	err := authorretry.Do(ctx, isTransient, func() error {
		err := attempt()
		if mayHaveExpired(err) {
			rejections++
		}
		if isRateLimited(err) && !hasTurn {
			hasTurn = acquire(ctx, g.registry.limited) == nil // if ctx has ended, Do reports it
		}
		return err
	})
	if hasTurn {
		g.registry.limited.Release(1)
	}
	return err
}

// send sends q once. Its errors name q.
func (g *grant) send(ctx context.Context, q request) (_ *http.Response, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%s: %w", q, err)
		}
	}()
	header, err := g.authorization(ctx)
	if err != nil {
		return nil, err
	}
	res, err := g.registry.send(ctx, q, header)
	if err != nil {
		return nil, err
	}
	needsToken := g.registry.isOwn(res.Request.URL) && asksForToken(res)
	if needsToken {
		g.dropToken(ctx, header, res)
	}
	if err := q.check(res, needsToken); err != nil {
		return nil, err
	}
	if !q.isRead() {
		g.hasWritten.Store(true)
	}
	return res, nil
}

// asksForToken reports whether a new token might change the response res.
func asksForToken(res *http.Response) bool {
	answer := response.Read(res)
	isExpiredAtECR := answer.HadToken && answer.Status == http.StatusBadRequest && answer.Refusal() == response.Denied
	isFirstDemand := answer.Status == http.StatusUnauthorized && login.DemandOf(res).HasTokenServer()
	return answer.RejectsToken() || isExpiredAtECR || isFirstDemand
}

// authorization returns the Authorization header for the next request, which may be empty.
func (g *grant) authorization(ctx context.Context) (string, error) {
	demand, err := g.registry.ping(ctx)
	if err != nil {
		return "", err
	}
	if err := acquire(ctx, g.lock); err != nil {
		return "", err
	}
	defer g.lock.Release(1)
	if g.denial != nil || time.Now().Before(g.expires) {
		return g.header, g.denial
	}
	if g.demand != nil {
		demand = g.demand
	}
	g.header, g.expires, err = demand.Answer(ctx, g.secret, g.registry.sendForToken, g.scopes[0], g.scopes[1:]...)
	if refused, ok := errors.AsType[*login.TokenError](err); ok {
		err = &statusError{answer: refused.Answer}
		if IsDenied(err) {
			g.denial = err
		}
	}
	return g.header, err
}

// dropToken forgets header, which the registry has rejected with res, unless another request has replaced it already.
func (g *grant) dropToken(ctx context.Context, header string, res *http.Response) {
	if acquire(ctx, g.lock) != nil {
		return
	}
	defer g.lock.Release(1)
	if g.header != header {
		return
	}
	g.expires = time.Time{}
	if demand := login.DemandOf(res); demand.HasTokenServer() {
		g.demand = &demand
	}
}
