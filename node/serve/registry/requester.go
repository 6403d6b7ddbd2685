package registry

import (
	"context"
	"net/url"

	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// A requesterService does for one requester what is not a pull.
type requesterService interface {
	// RelaysLogins reports whether clients may use their own logins for upstream registries.
	RelaysLogins() bool
	// Challenge returns the WWW-Authenticate header for a request that failed with err, or "" if no login would help.
	Challenge(ctx context.Context, who access.Requester, err error) string
	// ListTags returns the page of HOST/REPO's tags that query selects, and the query for the next page.
	ListTags(ctx context.Context, who access.Requester, name string, query url.Values) ([]string, url.Values, error)
	// Referrers returns the released or upstream referrers of an image. It returns api.ErrNotFound if no source is
	// available.
	Referrers(ctx context.Context, who access.Requester, req mirror.ReferrersRequest) (mirror.ReferrersResult, error)
	// Prepare sees an image before podman or containerd receives the manifest, and mounts the layers if it can. It
	// returns an error only if the manifest must not be served now.
	Prepare(ctx context.Context, who access.Requester, name string, manifest image.Descriptor) error
}

// requesterOf returns the requester of x, which came to a local listener.
//
// A client's own credentials need TLS, or any program that took the node's port could ask for them. They also need
// ?ns=, which shows that they are for that registry. A client that names the node in the image would send its login
// for the node.
func (r *Registry) requesterOf(x *requestState) access.Requester {
	if r.Guests != nil && r.Guests.IsGuest(x.req) {
		return access.As(access.User)
	}
	who := access.As(access.Local)
	if x.req.TLS != nil && x.ns != "" && r.Requesters.RelaysLogins() {
		if ref, err := upstream.ParseRef(x.repo.name); err == nil {
			who.Login = login.NewClient(ref.Repository(), x.req.Header.Get("Authorization"))
		}
	}
	return who
}
