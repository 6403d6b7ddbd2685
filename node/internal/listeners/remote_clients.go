package listeners

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// RemoteClients is the policy for clients on machines without a node. They may use neither this node's logins nor
// registries that only this machine can reach.
type RemoteClients struct {
	Ranges   Ranges
	Upstream *upstream.Client
	Admit    AdmitFunc
}

// IsGuest always returns true: clients on other machines never use this node's registry credentials. It implements
// registry.Guests.
func (RemoteClients) IsGuest(*http.Request) bool { return true }

// AdmitGuest returns the context in which a client on another machine pulls an upstream image. It fails if the image
// needs a login, or if its registry is in an IP network that this node does not serve. It implements registry.Guests.
func (c RemoteClients) AdmitGuest(ctx context.Context, name, reference string) (context.Context, error) {
	host, _, _ := strings.Cut(name, "/")
	ref, err := upstream.ParseRef(name + ":latest") // any tag will do: only the registry matters
	if err != nil {
		return ctx, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if !c.Upstream.IsFor(ctx, ref, c.Ranges.isSite) {
		return ctx, fmt.Errorf("%w: %s is in a network that this node does not serve", errdefs.ErrUpstreamDenied, host)
	}
	admitted, err := c.Admit(ctx, name, reference)
	if errors.Is(err, errdefs.ErrUpstreamDenied) && !errors.Is(err, upstream.ErrPrivateAddress) {
		return ctx, fmt.Errorf("%w: %s requires a login for %s, "+
			"and this node gives other machines only images that need none", errdefs.ErrUpstreamDenied, host, name)
	}
	return admitted, err
}
