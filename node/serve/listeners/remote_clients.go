package listeners

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// RemoteClients is the policy for clients on machines without a node. They may use neither this node's logins nor
// registries that only this machine can reach.
type RemoteClients struct {
	Ranges   Ranges
	Upstream *upstream.Client
}

// IsGuest always returns true: clients on other machines never use this node's registry credentials. It implements
// registry.Guests.
func (RemoteClients) IsGuest(*http.Request) bool { return true }

// AdmitGuest fails if the registry of name is in an IP network that this node does not serve. It implements
// registry.Guests.
func (c RemoteClients) AdmitGuest(ctx context.Context, name, _ string) (context.Context, error) {
	host, _, _ := strings.Cut(name, "/")
	ref, err := upstream.ParseRef(name + ":latest") // any tag will do: only the registry matters
	if err != nil {
		return ctx, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if !c.Upstream.IsFor(ctx, ref, c.Ranges.isSite) {
		return ctx, fmt.Errorf("%w: %s is in a network that this node does not serve", api.ErrUpstreamDenied, host)
	}
	return ctx, nil
}
