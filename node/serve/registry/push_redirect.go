package registry

import (
	"io"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/api/pushredirect"
)

// PushRedirects returns a handler that only redirects pushes. It reveals nothing of the node, so anybody may use it.
func (r *Registry) PushRedirects() http.Handler {
	return r.withPushRedirects(http.NotFoundHandler(), make(chan struct{}, r.Requests))
}

// withPushRedirects returns a handler that redirects a push to the registry named in its pushredirect.Header, and
// passes other requests to next. The header comes from clients that are set up to use only this node (setup --strict).
// slots is a semaphore that limits concurrent redirects.
func (r *Registry) withPushRedirects(next http.Handler, slots chan struct{}) http.Handler {
	schemes := newSchemeProber(r.Sockets, r.Now)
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
		} else if err := r.redirectPush(x, to, schemes, slots); err != nil {
			r.writeError(x, err)
		}
	})
}

func (r *Registry) redirectPush(x *requestState, to *url.URL, schemes *schemeProber, slots chan struct{}) error {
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
	to.Scheme = schemes.schemeFor(x.req, to)
	x.w.Header().Set("Location", to.String())
	x.w.WriteHeader(http.StatusTemporaryRedirect)
	return nil
}
