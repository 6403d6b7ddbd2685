package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Trust manages the user's trusted people and signature rules. [api.Client] implements it.
type Trust interface {
	Trusted(context.Context) (api.TrustStatus, error)
	TrustText(context.Context) ([]byte, error)
	Trust(context.Context, api.TrustRequest) (api.TrustStatus, error)
	Distrust(ctx context.Context, name string, keys ...string) (api.TrustStatus, error)
	Require(context.Context, api.TrustRule) (api.TrustStatus, error)
	Unrequire(ctx context.Context, images string) (api.TrustStatus, error)
	UnrequireAs(ctx context.Context, images, role string) (api.TrustStatus, error)
}

// Trust adds the routes for trusted people and signature rules.
func (m *Mux) Trust(trust Trust) {
	handleNoInput(m, api.RouteTrusted, trust.Trusted)
	handleRaw(m.routes, api.RouteTrustText, func(w http.ResponseWriter, r *http.Request, _ api.None) {
		text, err := trust.TrustText(r.Context())
		if err != nil {
			writeError(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/toml")
		_, _ = w.Write(text) // fails only if the client has disconnected
	})
	handle(m, api.RouteTrust, trust.Trust)
	handle(m, api.RouteDistrust, func(ctx context.Context, p api.DistrustParams) (api.TrustStatus, error) {
		return trust.Distrust(ctx, p.Name, p.Keys...)
	})
	handle(m, api.RouteRequire, trust.Require)
	handle(m, api.RouteUnrequire, func(ctx context.Context, p api.UnrequireParams) (api.TrustStatus, error) {
		if p.Role == "" {
			return trust.Unrequire(ctx, p.Images)
		}
		return trust.UnrequireAs(ctx, p.Images, p.Role)
	})
}
