package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) allJournalsRoutes(mux *router) {
	if s.Journal == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/journal/all", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.HostEntries, error) {
			q := r.URL.Query()
			from := q.Get("from")
			q.Del("from")
			req, err := journalRequest(q)
			if err == nil && from != "" {
				if json.Unmarshal([]byte(from), &req.Ends) != nil || req.Ends == nil {
					err = fmt.Errorf("%w: from must be the next field of an earlier response", api.ErrBadRequest)
				}
			}
			if err != nil {
				return api.HostEntries{}, err
			}
			page, err := s.Journal.AllJournals(ctx, req)
			page.Entries = orEmpty(page.Entries)
			return page, err
		})
	})
}
