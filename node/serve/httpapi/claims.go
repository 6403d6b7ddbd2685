package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Claims manages the names, such as domains, that the node's author claims. [api.Client] implements it.
type Claims interface {
	Claims(context.Context) ([]api.OwnClaim, error)
	CheckClaim(ctx context.Context, name string) ([]api.OwnClaim, error)
	Claim(context.Context, api.ClaimRequest) (api.Claimed, error)
	EndClaim(context.Context, api.ClaimRequest) (api.Said, error)
}

// Claims adds the routes for the author's claims.
func (m *Mux) Claims(claims Claims) {
	handle(m, api.RouteClaims, func(ctx context.Context, p api.ClaimsParams) (api.ClaimsResponseBody, error) {
		if p.Check != "" {
			all, err := claims.CheckClaim(ctx, p.Check)
			return api.ClaimsResponseBody{Claims: orEmpty(all)}, err
		}
		all, err := claims.Claims(ctx)
		return api.ClaimsResponseBody{Claims: orEmpty(all)}, err
	})
	handle(m, api.RouteClaim, claims.Claim)
	handle(m, api.RouteEndClaim, func(ctx context.Context, p api.EndClaimParams) (api.Said, error) {
		return claims.EndClaim(ctx, api.ClaimRequest{Name: p.Name, Way: api.Way(p.WayParams)})
	})
}
