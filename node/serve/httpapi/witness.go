package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

type witnessService interface {
	WitnessStatus(context.Context, api.CosignedRequest) (api.WitnessStatus, error)
	Observe(ctx context.Context, target string) (api.Sighted, error)
	ExplainPolicy(context.Context, api.PolicyRequest) (api.PolicyStatus, error)
}

// Witnesses adds the routes that describe this node as a witness, and ask other witnesses.
func (m *Mux) Witnesses(witnesses witnessService) {
	handle(m, api.RouteWitness, witnesses.WitnessStatus)
	handle(m, api.RouteSighting, func(ctx context.Context, p api.TargetParams) (api.Sighted, error) {
		return witnesses.Observe(ctx, p.Target)
	})
	handle(m, api.RouteExplainPolicy, witnesses.ExplainPolicy)
}

// Cosigner adds the route at which third-party tools ask for a cosignature. h serves /add-checkpoint.
func (m *Mux) Cosigner(h http.Handler) {
	m.routes.Handle(api.RouteAddCheckpoint.Pattern, http.StripPrefix(witnessPrefix, h))
}
