package httpapi

import "net/http"

func (s *server) storageRoutes(mux *router) {
	mux.HandleFunc("GET /api/v1/pins", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.backend.Pinner.Pins) })
	mux.HandleFunc("POST /api/v1/pins", func(w http.ResponseWriter, r *http.Request) { stream(s, w, r, s.backend.Images.Pin) })
	mux.HandleFunc("DELETE /api/v1/pins", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.backend.Pinner.Unpin(r.Context(), r.URL.Query().Get("target")))
	})
	mux.HandleFunc("GET /api/v1/kept-releases", serveRefs(s.KeptReleases))
	mux.HandleFunc("GET /api/v1/unpublished", serveRefs(s.Unpublished))
	mux.HandleFunc("POST /api/v1/gc", func(w http.ResponseWriter, r *http.Request) { stream(s, w, r, s.backend.Collector.Collect) })
}
