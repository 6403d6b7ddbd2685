package login

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// candidates are the credentials that one request may try.
type candidates struct {
	lookUp func() ([]Secret, error)
	logins []Secret // the result of the latest lookup
	err    error    // the sources that it could not read
}

func (c *candidates) refresh() { c.logins, c.err = c.lookUp() }

// untilAccepted yields the logins, then those that credential helpers issue in their place, and finally anonymous
// access. The caller continues only after a refusal.
func (c *candidates) untilAccepted(yield func(Secret) bool) {
	tried, mayRenew := c.logins, false
	for _, secret := range tried {
		if !yield(secret) {
			return
		}
		if secret.state != nil {
			secret.state.markRefused(secret)
			mayRenew = true
		}
	}
	if mayRenew {
		c.refresh()
	}
	for _, secret := range c.logins {
		if slices.Contains(tried, secret) {
			continue
		}
		if !yield(secret) {
			return
		}
	}
	yield(Secret{})
}

// explain returns an error if the request ended with a demand for a login, and a source of logins could not be read.
func (c *candidates) explain(res *http.Response, err error) error {
	tokenErr, isTokenErr := errors.AsType[*TokenError](err)
	isUnauthorized := err == nil && refusalOf(res) == response.Unauthorized
	needsLogin := isUnauthorized || (isTokenErr && tokenErr.mayAcceptOthers())
	switch {
	case needsLogin && len(c.logins) == 0 && errors.Is(c.err, errHelper):
		return helperFailure{c.err}
	case isUnauthorized && c.err != nil:
		return fmt.Errorf("%w: %w", api.ErrRegistryDenied, c.err)
	}
	return nil
}

// ErrHelperFailed means that a registry requires a login, and the node has none because a credential helper failed.
// Such an error also matches [api.ErrRegistryDenied], so that the request is not retried. But it is not the registry's
// decision about the node's login, and must not be remembered as one.
var ErrHelperFailed = errors.New("the registry requires a login, which this node cannot get")

type helperFailure struct{ cause error }

func (e helperFailure) Error() string { return fmt.Sprintf("%v: %v", ErrHelperFailed, e.cause) }
func (e helperFailure) Unwrap() []error {
	return []error{ErrHelperFailed, api.ErrRegistryDenied, e.cause}
}
