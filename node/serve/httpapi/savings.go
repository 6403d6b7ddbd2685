package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Savings reports pull statistics by upstream registry and day. [api.Client] implements it.
type Savings interface {
	Savings(context.Context, api.FiguresRequest) ([]api.RegistryFigures, error)
}

// Savings adds the route that counts the pulls of this node, or of its site.
func (m *Mux) Savings(savings Savings, site SiteView) {
	handle(m, api.RouteSavings, func(ctx context.Context, p api.SavingsParams) (api.SavingsResponseBody, error) {
		if p.Site {
			list, silent, err := site.SiteFigures(ctx, p.FiguresRequest)
			return api.SavingsResponseBody{Registries: orEmpty(list), Silent: silent, Missed: len(silent)}, err
		}
		list, err := savings.Savings(ctx, p.FiguresRequest)
		return api.SavingsResponseBody{Registries: orEmpty(list)}, err
	})
}
