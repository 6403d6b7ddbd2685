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

func (s *server) limitsRoutes(mux *router) {
	if s.Limits == nil {
		offline := func(w http.ResponseWriter, _ *http.Request) {
			writeError(w, fmt.Errorf("%w: it has no traffic with peers", api.ErrOffline))
		}
		mux.HandleFunc("GET /api/v1/limits", offline)
		mux.HandleFunc("POST /api/v1/limits", offline)
		mux.HandleFunc("GET /api/v1/activity", offline)
		return
	}
	mux.HandleFunc("GET /api/v1/limits", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Limits.LimitsStatus) })
	mux.HandleFunc("POST /api/v1/limits", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Limits.SetLimits) })
	mux.HandleFunc("GET /api/v1/activity", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Activity, error) {
			a, err := s.Limits.Activity(ctx)
			a.Transfers = orEmpty(a.Transfers)
			return a, err
		})
	})
}
