package registry

import (
	"errors"
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// publicEndpoints lists the handlers of a publicHandler, by endpoint and method. It also answers GET /v2/, which
// clients use to detect a registry.
var publicEndpoints = map[string]map[string]func(*Registry, *requestState) error{
	"manifests": readMethods((*Registry).getManifest),
	"blobs":     readMethods((*Registry).getBlob),
	"tags":      readMethods((*Registry).listTags),
	"referrers": readMethods((*Registry).listReferrers),
}

func readMethods(do func(*Registry, *requestState) error) map[string]func(*Registry, *requestState) error {
	return map[string]func(*Registry, *requestState) error{http.MethodGet: do, http.MethodHead: do}
}

// The refusals of a publicHandler, which it words for its clients.
var (
	errNoPull    = errors.New("the request is not part of a pull")
	errNotPublic = errors.New("the repository is local, or in a private network")
)

// publicHandler is a read-only registry of public releases and upstream images. It hides images that were only pushed.
type publicHandler struct {
	*Registry
	host    string // the mirrored registry, or ""
	role    access.Role
	guests  Guests                           // nil if clients may name any upstream registry
	explain func(*requestState, error) error // returns the error that the client sees
	// requests is a semaphore for this handler's requests, so that they cannot starve the owner's.
	requests chan struct{}
}

// Served returns a read-only /v2/ handler for unauthenticated clients on other machines. They can pull published
// images, and upstream images if guests.AdmitGuest allows it, but not images that were only pushed. If host is not
// empty, all names refer to repositories of that upstream registry.
func (r *Registry) Served(host string, guests Guests) http.Handler {
	return r.public(&publicHandler{host: host, role: access.Served, guests: guests, explain: explainToMachine})
}

func explainToMachine(x *requestState, err error) error {
	switch {
	case errors.Is(err, errNoPull):
		return newError(http.StatusForbidden, "DENIED", "other machines can only pull from this node")
	case errors.Is(err, errNotPublic):
		return noRepo(x.repo.requested)
	}
	return err
}

// OtherAccounts is like Served, for the accounts of this machine that lack the owner's rights. They can reach the
// intranet and the mirrors anyway, so they may name any registry. refuse is called for each request that is denied for
// its account, and returns the reason.
func (r *Registry) OtherAccounts(host string, refuse func(*http.Request) string) http.Handler {
	explain := func(x *requestState, err error) error {
		switch {
		case errors.Is(err, access.ErrNeedsLogin):
			return newError(http.StatusForbidden, "DENIED", x.repo.name+" requires a login: "+refuse(x.req))
		case errors.Is(err, errNotPublic) && isBlobCheck(x.req):
			// skopeo would show no reason, because the response has no body. After a 404, it starts an upload, whose
			// refusal has one.
			return noBlob(x.last)
		case errors.Is(err, errNoPull), errors.Is(err, errNotPublic):
			return newError(http.StatusForbidden, "DENIED", refuse(x.req))
		case mayBeOnlyPushed(x, err):
			return newError(http.StatusForbidden, "DENIED", x.repo.requested+" has no release "+x.last+": "+refuse(x.req))
		}
		return err
	}
	return r.public(&publicHandler{host: host, role: access.OtherAccount, explain: explain})
}

// isBlobCheck reports whether req asks if a blob exists, as a push does first.
func isBlobCheck(req *http.Request) bool {
	verb, _, _, _ := parsePath(req.URL.Path)
	return req.Method == http.MethodHead && verb == "blobs"
}

// mayBeOnlyPushed reports whether err says that this node's author has not released the requested image. The answer
// does not depend on what was pushed. Clients expect a 404 for the tags of signatures, so those do not count.
func mayBeOnlyPushed(x *requestState, err error) bool {
	e := toRegistryError(err)
	return x.repo.released && e != nil && e.Code == "MANIFEST_UNKNOWN" && !image.IsBesideTag(x.last)
}

func (r *Registry) public(h *publicHandler) http.Handler {
	h.Registry, h.requests = r, make(chan struct{}, r.Requests)
	return r.withPushRedirects(h, h.requests)
}

// ServeHTTP implements http.Handler.
func (s *publicHandler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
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
		s.writeError(x, s.explain(x, err))
	}
}

func (s *publicHandler) handle(x *requestState) (err error) {
	isRead := slices.Contains([]string{http.MethodGet, http.MethodHead}, x.req.Method)
	if x.req.URL.Path == "/v2/" && isRead {
		s.ping(x)
		return nil
	}
	verb, name, last, ok := parsePath(x.req.URL.Path)
	do, isGiven := publicEndpoints[verb][x.req.Method]
	if !ok || !isGiven {
		x.ns, x.host = "", "" // keep the 403 instead of the mirror fallback's 404
		return errNoPull
	}
	x.who, x.last = access.As(s.role), last
	if x.repo, err = s.repositoryOf(x, verb, name); err != nil {
		return err
	}
	x.who.Fallback = x.fallback()
	switch {
	case x.repo.owner == ownUpstream && s.guests != nil:
		if err := admit(x, verb, s.guests); err != nil {
			return err
		}
	case x.repo.owner == ownUpstream:
	case x.repo.owner == ownLocal, s.Prefix != "": // these clients are not members of the private network
		return errNotPublic
	case x.repo.owner == ownMine:
		x.repo.released = true
	}
	return do(s.Registry, x)
}
