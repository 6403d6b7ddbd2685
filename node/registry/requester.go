package registry

import (
	"context"
	"net/url"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// A requesterService does for one requester what is not a pull.
type requesterService interface {
	// RelaysLogins reports whether clients may use their own logins for upstream registries.
	RelaysLogins() bool
	// Challenge returns the WWW-Authenticate header for a request that failed with err, or "" if no login would help.
	Challenge(ctx context.Context, who access.Requester, err error) string
	ListTags(ctx context.Context, who access.Requester, name string, query url.Values) ([]string, url.Values, error)
	Referrers(ctx context.Context, who access.Requester, req mirror.ReferrersRequest) ([]image.Descriptor, error)
	// Prepare is [Starter.Prepare].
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

// configService is the requesterService of programs that run a Registry without a node. Their Guests restrict clients.
type configService struct{ cfg Config }

func (configService) RelaysLogins() bool { return false }

func (s configService) Challenge(ctx context.Context, _ access.Requester, err error) string {
	if s.cfg.Challenger == nil {
		return ""
	}
	return s.cfg.Challenger.Challenge(ctx, err)
}

func (s configService) ListTags(
	ctx context.Context, _ access.Requester, name string, query url.Values,
) ([]string, url.Values, error) {
	if lists, ok := s.cfg.Exchange.(Lists); ok {
		return lists.UpstreamTags(ctx, name, query)
	}
	return nil, nil, errdefs.ErrNotFound
}

func (s configService) Referrers(
	ctx context.Context, _ access.Requester, req mirror.ReferrersRequest,
) ([]image.Descriptor, error) {
	return s.cfg.Referrers.Referrers(ctx, req)
}

func (s configService) Prepare(ctx context.Context, _ access.Requester, name string, manifest image.Descriptor) error {
	if s.cfg.Starter == nil {
		return nil
	}
	return s.cfg.Starter.Prepare(ctx, name, manifest)
}
