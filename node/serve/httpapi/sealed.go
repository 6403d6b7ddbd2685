package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Sealer encrypts documents for chosen readers, decrypts them, and adds readers. [api.Client] implements it.
type Sealer interface {
	ReaderKey(context.Context, api.ReaderKeyRequest) (api.Said, error)
	Seal(context.Context, api.SealRequest) (api.Said, error)
	Open(context.Context, api.OpenRequest) (api.Opened, error)
	Disclose(context.Context, api.DiscloseRequest) (api.Disclosed, error)
}

func (s *server) sealedRoutes(mux *router) {
	if s.Journal != nil {
		mux.HandleFunc("GET /api/v1/journal/stretch", func(w http.ResponseWriter, r *http.Request) {
			respond(w, r, func(ctx context.Context) (api.Stretch, error) {
				req, err := journalRequest(r.URL.Query())
				if err != nil {
					return api.Stretch{}, err
				}
				return s.Journal.ProveStretch(ctx, api.StretchRequest{Host: r.URL.Query().Get("host"), Since: req.Since, Until: req.Until})
			})
		})
	}
	if s.Sealer == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/author/reader-key", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Sealer.ReaderKey) })
	mux.HandleFunc("POST /api/v1/seal", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Sealer.Seal) })
	mux.HandleFunc("POST /api/v1/open", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Sealer.Open) })
	mux.HandleFunc("POST /api/v1/disclose", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Sealer.Disclose) })
}
