package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Judgements manages whose opinion of images the user trusts, and the node's own reports on how images ran.
// [api.Client] implements it.
type Judgements interface {
	TrustJudgement(context.Context, api.JudgementRequest) (api.Said, error)
	Standings(ctx context.Context, author string) (api.Standings, error)
	Reports(context.Context) (api.Reports, error)
	ShareReports(context.Context, api.ReportsRequest) (api.Reports, error)
}

func (s *server) standingRoutes(mux *router) {
	if s.Judgements == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/standing", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Standings, error) {
			return s.Judgements.Standings(ctx, r.URL.Query().Get("author"))
		})
	})
	mux.HandleFunc("GET /api/v1/journal/reports", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Judgements.Reports) })
	mux.HandleFunc("POST /api/v1/journal/reports", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Judgements.ShareReports) })
	mux.HandleFunc("POST /api/v1/judgement", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Judgements.TrustJudgement) })
}
