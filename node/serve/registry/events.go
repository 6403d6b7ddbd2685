package registry

import (
	"crypto/rand"
	"net/url"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/views"
)

// event describes a completed pull, push, mount or delete, for the Observer.
type event struct {
	action     string
	tag        string
	from       string
	mediaType  string
	digest     digest.Digest
	size       int64
	references []image.Descriptor
}

// observe sends e to the Observer. Like CNCF Distribution, the registry emits one event per manifest or blob.
func (r *Registry) observe(x *requestState, e event) {
	if r.Observer == nil {
		return
	}
	user, _, _ := x.req.BasicAuth()
	id := x.req.Header.Get("X-Request-Id")
	if id == "" || len(id) > 128 {
		id = rand.Text()
	}
	r.Observer.Observe(x.req.Context(), views.RegistryEvent{
		Action: e.action, Repository: x.repo.name, Tag: e.tag, FromRepository: e.from,
		MediaType: e.mediaType, Digest: e.digest, Size: e.size, References: e.references,
		Method: x.req.Method, UserAgent: x.req.UserAgent(), Addr: x.req.RemoteAddr, Host: x.req.Host,
		RequestID: id, Actor: user, URL: contentURL(x, e), Time: r.Now(),
	})
}

// contentURL returns the URL of the manifest or blob in e. It uses the request's host, and the scheme that middleware
// set or else that of the connection. For a mirror client, it keeps the repository name that the client used.
func contentURL(x *requestState, e event) string {
	if e.digest == "" || e.action == views.ActionDelete || x.req.Host == "" {
		return ""
	}
	u := baseURL(x.req)
	name, kind := x.repo.name, "blobs"
	if x.host != "" || x.ns != "" {
		_, name, _, _ = parsePath(x.req.URL.Path)
	}
	if x.ns != "" {
		u.RawQuery = url.Values{"ns": {x.ns}}.Encode()
	}
	if image.IsManifest(e.mediaType) || image.IsIndex(e.mediaType) {
		kind = "manifests"
	}
	u.Path = "/v2/" + name + "/" + kind + "/" + e.digest.String()
	return u.String()
}
