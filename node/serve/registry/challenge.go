package registry

import (
	"net/http"
)

// challengeOrFallback returns the response to a request that failed with err, whose OCI form is e. That is the
// upstream registry's challenge if a login could help.
func (r *Registry) challengeOrFallback(x *requestState, e *Error, err error) *Error {
	if !e.verdict {
		if challenge := r.Requesters.Challenge(x.req.Context(), x.who, err); challenge != "" {
			x.w.Header().Set("WWW-Authenticate", challenge)
			return newError(http.StatusUnauthorized, "UNAUTHORIZED", e.Message)
		}
	}
	return x.fallbackError(e)
}
