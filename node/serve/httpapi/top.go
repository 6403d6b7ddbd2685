package httpapi

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// Top ranks images by how well they ran on this machine, according to the journal. [api.Client] implements it.
type Top interface {
	Top(context.Context, api.TopRequest) (api.TopImages, error)
}

// Top adds the route that ranks images.
func (m *Mux) Top(ranking Top) {
	handle(m, api.RouteTop, func(ctx context.Context, p api.TopParams) (api.TopImages, error) {
		if p.Order != "" && p.Order != "best" && p.Order != "worst" {
			return api.TopImages{}, fmt.Errorf("%w: order must be best or worst, not %s", api.ErrBadRequest, p.Order)
		}
		req := api.TopRequest{Worst: p.Order == "worst", Image: typed.Word(p.Image), Limit: p.Limit}
		top, err := ranking.Top(ctx, req)
		top.Images = orEmpty(top.Images)
		return top, err
	})
}
