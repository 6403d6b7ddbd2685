package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) witness(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.WitnessStatus, error) {
		q := r.URL.Query()
		limit, err := limitOf(q)
		if err != nil {
			return api.WitnessStatus{}, err
		}
		return s.backend.Witnesses.WitnessStatus(ctx, api.CosignedRequest{After: q.Get("after"), Limit: limit})
	})
}

func (s *server) sighting(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.Sighted, error) {
		return s.backend.Witnesses.Observe(ctx, r.URL.Query().Get("target"))
	})
}

func (s *server) explainPolicy(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Witnesses.ExplainPolicy)
}
