package registry

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// routeToNetwork forwards a request to a secondary network's registry if the repository name starts with that
// network's name. It reports whether it handled the request.
func (r *Registry) routeToNetwork(x *requestState, w http.ResponseWriter) bool {
	_, name, _, ok := parsePath(x.req.URL.Path)
	if !ok || r.Further == nil || x.host != "" || x.ns != "" || x.isConfined {
		return false
	}
	network, _, _ := strings.Cut(name, "/")
	h, err := r.Further(network)
	switch {
	case err != nil:
		r.writeError(x, newError(http.StatusServiceUnavailable, "UNAVAILABLE", err.Error()))
	case h != nil:
		h.ServeHTTP(w, x.req)
	}
	return h != nil || err != nil
}

// setPrivateHeader marks the responses of a private network's registry, so that nodes that mirror it do not share its
// content with their neighbours.
func (r *Registry) setPrivateHeader(w http.ResponseWriter) {
	if r.Prefix != "" {
		w.Header().Set(upstream.PrivateHeader, "true")
	}
}

// warnOfAudience adds a warning header that says who will be able to see the pushed image once it is published.
// The OCI distribution specification asks clients to show such warnings. Some hide them, so a further warning, which
// says that the image may be meant for fewer people, also goes to the log.
func (r *Registry) warnOfAudience(w http.ResponseWriter, name, warning string) {
	audience := "everybody"
	if r.Prefix != "" {
		audience = "all members of the private network " + r.Prefix
	}
	w.Header().Add("Warning", fmt.Sprintf("299 - %q", "this push will be published to "+audience))
	if warning != "" {
		w.Header().Add("Warning", fmt.Sprintf("299 - %q", warning))
		r.log.Warn("publishing a push that may be meant for a private network", "repository", name, "reason", warning)
	}
}

// checkAudience returns why a push to the repository name must not be published, or else a warning, which may be "".
func (r *Registry) checkAudience(ctx context.Context, name string) (warning string, refusal error) {
	if r.Audience == nil {
		return "", nil
	}
	v, err := r.Audience(ctx, name)
	if v.Refused {
		return "", errors.New(v.String())
	}
	return v.String(), err
}

// withoutPrefix strips the name of this registry's network from the start of a repository name.
func (r *Registry) withoutPrefix(name string) string {
	if network, rest, ok := strings.Cut(name, "/"); ok && network == r.Prefix && network != "" {
		return rest
	}
	return name
}

// MayNameNetwork returns an error if a secondary network with this name would shadow pushed repositories, or
// those of Config.Gateway.
func (r *Registry) MayNameNetwork(_ context.Context, name string) error {
	if slices.Contains(r.Gateway.Roots(), name) {
		return fmt.Errorf("%w: the setting publish_pushes uses %s/…", api.ErrNetworkTaken, name)
	}
	pushed, err := r.repositories.listAfter(repoKey(name))("", r.Page)
	for _, rest := range pushed {
		if rest == "" || rest[0] == '/' {
			return fmt.Errorf("%w: you pushed %s%s here, which could no longer be pulled", api.ErrNetworkTaken, name, rest)
		}
	}
	return err
}
