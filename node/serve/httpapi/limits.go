package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Limits reads and sets the bandwidth limits on peer traffic. [api.Client] implements it.
type Limits interface {
	LimitsStatus(context.Context) (api.LimitsStatus, error)
	SetLimits(context.Context, api.LimitsRequest) (api.LimitsStatus, error)
	Activity(context.Context) (api.Activity, error)
}

// Limits adds the routes for the traffic with peers.
func (m *Mux) Limits(limits Limits) {
	handleNoInput(m, api.RouteLimits, limits.LimitsStatus)
	handle(m, api.RouteSetLimits, limits.SetLimits)
	handleNoInput(m, api.RouteActivity, func(ctx context.Context) (api.Activity, error) {
		a, err := limits.Activity(ctx)
		a.Transfers = orEmpty(a.Transfers)
		return a, err
	})
}

// OfflineLimits replaces Limits in an offline node. The same routes then answer with [api.ErrOffline].
func (m *Mux) OfflineLimits() {
	for _, pattern := range []string{api.RouteLimits.Pattern, api.RouteSetLimits.Pattern, api.RouteActivity.Pattern} {
		m.routes.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) {
			writeError(w, fmt.Errorf("%w: it has no traffic with peers", api.ErrOffline))
		})
	}
}
