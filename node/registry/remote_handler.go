package registry

import (
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/internal/access"
)

// remoteEndpoints lists the handlers available to other machines, by endpoint and method. They may also GET /v2/,
// which clients use to detect a registry.
var remoteEndpoints = map[string]map[string]func(*Registry, *requestState) error{
	"manifests": readMethods((*Registry).getManifest),
	"blobs":     readMethods((*Registry).getBlob),
	"tags":      readMethods((*Registry).listTags),
	"referrers": readMethods((*Registry).listReferrers),
}

func readMethods(do func(*Registry, *requestState) error) map[string]func(*Registry, *requestState) error {
	return map[string]func(*Registry, *requestState) error{http.MethodGet: do, http.MethodHead: do}
}

// remoteHandler is the read-only registry for other machines that do not run a node.
type remoteHandler struct {
	*Registry
	host     string // the mirrored registry, or ""
	guests   Guests
	requests chan struct{} // semaphore for other machines' requests, so that they cannot starve local clients
}

// Served returns a read-only /v2/ handler for unauthenticated clients on other machines. They can pull published
// images, and upstream images if guests.AdmitGuest allows it, but not images that were only pushed. If host is not
// empty, all names refer to repositories of that upstream registry.
func (r *Registry) Served(host string, guests Guests) http.Handler {
	requests := make(chan struct{}, r.Requests)
	return r.withPushRedirects(&remoteHandler{r, host, guests, requests}, requests)
}

// ServeHTTP implements http.Handler.
func (s *remoteHandler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Docker-Distribution-Api-Version", "registry/2.0")
	ns, own := s.namespaceOf(req)
	x := s.newRequestState(w, req, s.host, ns)
	if own {
		x.host = ""
	}
	select {
	case s.requests <- struct{}{}:
		defer func() { <-s.requests }()
	default:
		s.writeError(x, newError(http.StatusTooManyRequests, "TOOMANYREQUESTS", "too many requests at once"))
		return
	}
	if err := s.handle(x); err != nil && !x.w.wroteHeader {
		s.writeError(x, err)
	}
}

func (s *remoteHandler) handle(x *requestState) (err error) {
	isRead := slices.Contains([]string{http.MethodGet, http.MethodHead}, x.req.Method)
	if x.req.URL.Path == "/v2/" && isRead {
		s.ping(x)
		return nil
	}
	verb, name, last, ok := parsePath(x.req.URL.Path)
	do, isGiven := remoteEndpoints[verb][x.req.Method]
	if !ok || !isGiven {
		x.ns, x.host = "", "" // keep the 403 instead of the mirror fallback's 404
		return newError(http.StatusForbidden, "DENIED", "other machines can only pull from this node")
	}
	x.who, x.last = access.As(access.Served), last
	if x.repo, err = s.repositoryOf(x, verb, name); err != nil {
		return err
	}
	x.who.Fallback = x.fallback()
	if s.Prefix != "" && x.repo.owner != ownUpstream { // remote clients are not members of the private network
		return noRepo(x.repo.requested)
	}
	switch x.repo.owner {
	case ownLocal:
		return noRepo(x.repo.requested)
	case ownMine:
		x.repo.released = true
	case ownUpstream:
		if err := admit(x, verb, s.guests); err != nil {
			return err
		}
	}
	return do(s.Registry, x)
}
