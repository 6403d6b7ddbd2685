package httpapi

import (
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) loadsRoutes(mux *router) {
	if s.Loads == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/loads/next", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Loads.NextLoad) })
	mux.HandleFunc("POST /api/v1/loads/report", func(w http.ResponseWriter, r *http.Request) {
		var report api.LoadReport
		err := readJSON(r, &report)
		if err == nil {
			err = s.Loads.ReportLoad(r.Context(), report)
		}
		respondEmpty(w, err)
	})
}
