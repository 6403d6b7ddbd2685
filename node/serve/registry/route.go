package registry

import (
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// requestState is an HTTP request with its response writer, parsed path and download counters.
type requestState struct {
	w    *stallWriter
	req  *http.Request
	who  access.Requester
	repo repository
	last string // the last part of the path: a reference, digest or upload id
	host string // the registry that this listener mirrors, or ""
	ns   string // the other registry that the client named with ?ns=

	isConfined bool // see [Registry.Confined]

	client *transfers.Client
	size   int64 // size of the requested blob
	sent   int64 // blob bytes sent so far
}

// endpoint maps HTTP methods to handlers for one kind of path.
type endpoint struct {
	methods map[string]func(*Registry, *requestState) error
}

var endpoints = map[string]endpoint{
	"manifests": {map[string]func(*Registry, *requestState) error{
		http.MethodGet: (*Registry).getManifest, http.MethodHead: (*Registry).getManifest,
		http.MethodPut: (*Registry).putManifest, http.MethodDelete: (*Registry).deleteManifest,
	}},
	"blobs": {map[string]func(*Registry, *requestState) error{
		http.MethodGet: (*Registry).getBlob, http.MethodHead: (*Registry).getBlob,
		http.MethodDelete: (*Registry).deleteBlob,
	}},
	"uploads": {map[string]func(*Registry, *requestState) error{
		http.MethodPost: (*Registry).beginUpload,
	}},
	"upload": {map[string]func(*Registry, *requestState) error{
		http.MethodGet: (*Registry).uploadStatus, http.MethodHead: (*Registry).uploadStatus,
		http.MethodPatch: (*Registry).patchUpload, http.MethodPut: (*Registry).putUpload,
		http.MethodDelete: (*Registry).cancelUpload,
	}},
	"tags": {map[string]func(*Registry, *requestState) error{
		http.MethodGet: (*Registry).listTags, http.MethodHead: (*Registry).listTags,
	}},
	"referrers": {map[string]func(*Registry, *requestState) error{
		http.MethodGet: (*Registry).listReferrers, http.MethodHead: (*Registry).listReferrers,
	}},
	"catalog": {map[string]func(*Registry, *requestState) error{
		http.MethodGet: (*Registry).listRepositories, http.MethodHead: (*Registry).listRepositories,
	}},
}

// readEndpoints are the endpoints for which ?ns= selects an upstream registry.
var readEndpoints = []string{"manifests", "blobs", "tags", "referrers"}

// parsePath splits a /v2/ path into endpoint, repository name and last segment. It parses from the right, because
// names may contain slashes.
func parsePath(path string) (verb, name, last string, ok bool) {
	path, ok = strings.CutPrefix(path, "/v2/")
	if !ok {
		return "", "", "", false
	}
	if path == "_catalog" {
		return "catalog", "", "", true
	}
	parts := strings.Split(path, "/")
	n := len(parts)
	join := func(k int) string { return strings.Join(parts[:k], "/") }
	switch {
	case n >= 4 && parts[n-3] == "blobs" && parts[n-2] == "uploads" && parts[n-1] == "":
		return "uploads", join(n - 3), "", true
	case n >= 4 && parts[n-3] == "blobs" && parts[n-2] == "uploads":
		return "upload", join(n - 3), parts[n-1], true
	case n >= 3 && parts[n-2] == "blobs" && parts[n-1] == "uploads":
		return "uploads", join(n - 2), "", true
	case n >= 3 && parts[n-2] == "tags" && parts[n-1] == "list":
		return "tags", join(n - 2), "", true
	case n >= 3 && (parts[n-2] == "manifests" || parts[n-2] == "blobs" || parts[n-2] == "referrers"):
		return parts[n-2], join(n - 2), parts[n-1], true
	}
	return "", "", "", false
}

// serve answers req. host is the registry that the listener mirrors, or "".
func (r *Registry) serve(w http.ResponseWriter, req *http.Request, host string, isConfined bool) {
	w.Header().Set("Docker-Distribution-Api-Version", "registry/2.0")
	ns, own := r.namespaceOf(req)
	if own {
		host = ""
	}
	x := r.newRequestState(w, req, host, ns)
	x.isConfined = isConfined
	r.setPrivateHeader(w)
	if req.URL.Path == "/v2/" {
		r.ping(x)
		return
	}
	if r.routeToNetwork(x, w) {
		return
	}
	select {
	case r.requests <- struct{}{}:
		defer func() { <-r.requests }()
	default:
		r.writeError(x, newError(http.StatusTooManyRequests, "TOOMANYREQUESTS", "too many requests at once"))
		return
	}
	if err := r.route(x); err != nil && !x.w.wroteHeader {
		r.writeError(x, err)
	}
}

// ping handles /v2/ without using the network. Its Server header lets dockchain doctor distinguish a node from another
// registry on the same port.
func (r *Registry) ping(x *requestState) {
	if x.req.Method != http.MethodGet && x.req.Method != http.MethodHead {
		r.writeError(x, notAllowed(x.w, endpoints["catalog"]))
		return
	}
	x.w.Header().Set("Server", "dockchain")
	x.w.Header().Set("Content-Type", "application/json")
	x.w.Header().Set("Content-Length", "2")
	if x.req.Method == http.MethodGet {
		_, _ = x.w.Write([]byte("{}"))
	}
}

func (r *Registry) route(x *requestState) (err error) {
	verb, name, last, ok := parsePath(x.req.URL.Path)
	if !ok {
		return newError(http.StatusNotFound, "UNSUPPORTED", "this registry has no such endpoint")
	}
	x.last = last
	e := endpoints[verb]
	do, ok := e.methods[x.req.Method]
	if !ok {
		return notAllowed(x.w, e)
	}
	if verb == "catalog" && x.isConfined {
		return r.confinedError()
	}
	if verb == "catalog" {
		return do(r, x)
	}
	if x.repo, err = r.repositoryOf(x, verb, name); err != nil {
		return err
	}
	if x.isConfined && !x.repo.isGateway {
		return r.confinedError()
	}
	isWrite := !slices.Contains([]string{http.MethodGet, http.MethodHead}, x.req.Method)
	if isWrite && !x.repo.writable() {
		return r.denied(x)
	}
	if isWrite && r.OnWrite != nil {
		defer r.OnWrite()()
	}
	x.who = r.requesterOf(x)
	x.who.Fallback = x.fallback()
	if x.who.Role == access.User && x.repo.owner == ownUpstream {
		if err := admit(x, verb, r.Guests); err != nil {
			return err
		}
	}
	return do(r, x)
}

// admit asks guests whether x may name its upstream repository. verb is the endpoint, such as "manifests".
func admit(x *requestState, verb string, guests Guests) error {
	reference := x.last
	if verb != "manifests" && verb != "blobs" {
		reference = ""
	}
	ctx, err := guests.AdmitGuest(x.req.Context(), x.repo.name, reference)
	x.req = x.req.WithContext(ctx)
	return err
}

func notAllowed(w http.ResponseWriter, e endpoint) *Error {
	var methods []string
	for m := range e.methods {
		methods = append(methods, m)
	}
	slices.Sort(methods)
	w.Header().Set("Allow", strings.Join(methods, ", "))
	return newError(http.StatusMethodNotAllowed, "UNSUPPORTED", "this method is not allowed for this path")
}

// denied returns the error for a write to a read-only repository.
func (r *Registry) denied(x *requestState) *Error {
	first, _, _ := strings.Cut(expandOllamaName(r.withoutPrefix(x.repo.requested)), "/")
	own := strings.TrimPrefix(r.Prefix+"/me/NAME", "/")
	why := r.describeAlias(x.req.Context(), first) + ": push to " + own +
		", and publish it with dockchain publish me/NAME"
	if x.repo.owner == ownUpstream {
		why = first + " is another registry: push there; this one only reads from it"
	}
	return newError(http.StatusForbidden, "DENIED", why)
}

// namespaceOf returns the upstream registry in the ?ns= parameter, which containerd sends. If the parameter names this
// registry itself, ns is "" and own is true.
func (r *Registry) namespaceOf(req *http.Request) (ns string, own bool) {
	ns = req.URL.Query().Get("ns")
	if ns != "" && (ns == req.Host || isSameListener(ns, req.Host) || (r.IsOwn != nil && r.IsOwn(ns))) {
		return "", true
	}
	return ns, false
}

// isSameListener reports whether a and b are both loopback hosts with the same port. It does not use the node's
// listening port, because a container may publish a different one.
func isSameListener(a, b string) bool {
	port := func(hostport string) string {
		host, port, err := net.SplitHostPort(strings.ToLower(hostport))
		if ip := net.ParseIP(host); err != nil || (host != "localhost" && (ip == nil || !ip.IsLoopback())) {
			return ""
		}
		return port
	}
	return port(a) != "" && port(a) == port(b)
}

// repositoryOf resolves a request's repository name, taking into account ?ns= and the registry that the listener
// mirrors. verb is the endpoint in the URL path, such as "manifests".
func (r *Registry) repositoryOf(x *requestState, verb, name string) (repository, error) {
	host := x.host
	if ns := x.ns; ns != "" && slices.Contains(readEndpoints, verb) {
		if !hostRegexp().MatchString(ns) || !isHost(ns) {
			return repository{}, badName("ns is not the name of a registry")
		}
		x.w.Header().Set("OCI-Namespace", ns)
		host = ns
	}
	if host == "" {
		return r.parseRepository(name)
	}
	name = strings.TrimPrefix(name, host+"/") // with override_path, the host is also in the path
	if !nameRegexp().MatchString(name) || len(host)+1+len(name) > maxName {
		return repository{}, badName("a name is lower-case words joined by . _ - or /")
	}
	name = host + "/" + name
	return repository{name: name, requested: name, owner: ownUpstream}, nil
}

// baseURL returns the scheme and host that the client used. Behind a trusted proxy, the listener has put them into req.
func baseURL(req *http.Request) url.URL {
	u := url.URL{Scheme: req.URL.Scheme, Host: req.Host}
	if u.Scheme == "" {
		u.Scheme = "http"
		if req.TLS != nil {
			u.Scheme = "https"
		}
	}
	return u
}

// errClient marks errors caused by a client that stopped sending or receiving.
var errClient = errors.New("client ended early")
