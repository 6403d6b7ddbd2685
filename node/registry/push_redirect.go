package registry

import (
	"io"
	"net/http"

	"github.com/dockchains/dockchain/internal/pushredirect"
)

// withPushRedirects returns a handler that redirects a push to the registry named in its pushredirect.Header, and
// passes other requests to next. The header comes from clients that are set up to use only this node (setup --strict).
// slots is a semaphore that limits concurrent redirects.
func (r *Registry) withPushRedirects(next http.Handler, slots chan struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		registry := req.Header.Get(pushredirect.Header)
		if registry == "" {
			next.ServeHTTP(w, req)
			return
		}
		to, err := pushredirect.Location(registry, req.URL)
		if err == nil && to.Path == req.URL.Path && (to.Host == req.Host || (r.IsOwn != nil && r.IsOwn(to.Host))) {
			next.ServeHTTP(w, req) // the client was redirected here, and still sends the header
			return
		}
		x := r.newRequestState(w, req, "", "")
		if err != nil {
			r.writeError(x, newError(http.StatusBadRequest, "UNSUPPORTED", err.Error()))
		} else if err := r.redirectPush(x, to.String(), slots); err != nil {
			r.writeError(x, err)
		}
	})
}

func (r *Registry) redirectPush(x *requestState, location string, slots chan struct{}) error {
	if x.req.Method == http.MethodGet {
		return newError(http.StatusForbidden, "DENIED", "this address is only for pushes (dockchain setup --strict)")
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	default:
		return newError(http.StatusTooManyRequests, "TOOMANYREQUESTS", "too many requests at once")
	}
	// A client that is still sending would see a broken connection instead of the redirect.
	if _, err := io.Copy(io.Discard, r.body(x)); err != nil {
		return err
	}
	x.w.Header().Set("Location", location)
	x.w.WriteHeader(http.StatusTemporaryRedirect)
	return nil
}
