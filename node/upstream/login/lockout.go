package login

import (
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/dockchains/dockchain/node/upstream/response"
)

// Credentials that a token server rejects are not sent for a while, because repeated failures could lock the account.
// The first lockout is short, because the fault may be the server's. Each further one is lockoutGrowth times as long.
const minLockout, maxLockout, lockoutGrowth = 2 * time.Second, 10 * time.Minute, 4

// loginKey identifies credentials that a token server has rejected for one scope. Some answer 401 to a valid login
// that lacks only that repository.
type loginKey struct {
	tokenKey
	Secret
}

type lockout struct {
	err    error
	length time.Duration
	until  time.Time
}

// authorizeUnlessLockedOut is like authorize, but fails at once while secret is locked out for this scope.
func (k *Authorizer) authorizeUnlessLockedOut(
	req *http.Request, u tokenKey, offered []challenge, secret Secret, send Send,
) (token, error) {
	key := loginKey{u, secret}
	last, _ := k.lockouts.Get(key) // read first, so that concurrent rejections count as one
	if k.cfg.Now().Before(last.until) {
		return token{}, last.err
	}
	t, err := k.authorize(req, u, offered, secret, send)
	tokenErr, isTokenErr := errors.AsType[*TokenError](err)
	switch {
	case err == nil:
		k.lockouts.Delete(key)
	case isTokenErr && tokenErr.Answer.Refusal() == response.Unauthorized && secret.isSet():
		length := min(max(lockoutGrowth*last.length, minLockout), maxLockout)
		k.lockouts.Set(key, lockout{err, length, k.cfg.Now().Add(length)})
	case isTokenErr && tokenErr.mayAcceptOthers() && secret.isSet():
		k.lockouts.Set(key, last) // recorded for WasRejected, but not locked out
	}
	return t, err
}

// WasRejected reports whether there are logins for target, and its token server last rejected each for scope.
func (k *Authorizer) WasRejected(target *url.URL, scope string) bool {
	logins, _ := k.Logins(target) // an unreadable login was not rejected
	for _, secret := range logins {
		if _, ok := k.lockouts.Peek(loginKey{tokenKey{originOf(target), scope}, secret}); !ok {
			return false
		}
	}
	return len(logins) > 0
}

// expiryOf returns when to stop using t. A token that stands in for a locked-out login ends with the lockout, because
// a registry that hides private images behind 404 would never reject it.
func (k *Authorizer) expiryOf(u tokenKey, t token) time.Time {
	for _, secret := range t.logins {
		if l, _ := k.lockouts.Peek(loginKey{u, secret}); l.until.After(k.cfg.Now()) && l.until.Before(t.expires) {
			t.expires = l.until
		}
	}
	return t.expires
}
