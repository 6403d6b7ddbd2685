package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Mounts is the node's interface to the service that mounts layers for lazy pulls. [api.Client] implements it.
type Mounts interface {
	Mounts(context.Context) (api.MountsStatus, error)
	SyncMounts(context.Context, api.MountsReport) (api.MountsPlan, error)
	MountSource(ctx context.Context, id string) (api.MountSource, error)
	ReadPiece(context.Context, api.PieceRequest) error
	MountChain(context.Context, api.ChainRequest) (api.Mount, error)
}

func (s *server) mountsRoutes(mux *router) {
	if s.Mounts == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/mounts", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Mounts.Mounts) })
	mux.HandleFunc("POST /api/v1/mounts/sync", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Mounts.SyncMounts) })
	mux.HandleFunc("GET /api/v1/mounts/{id}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.MountSource, error) {
			return s.Mounts.MountSource(ctx, r.PathValue("id"))
		})
	})
	mux.HandleFunc("POST /api/v1/mounts/chain", func(w http.ResponseWriter, r *http.Request) {
		handleJSON(w, r, s.Mounts.MountChain)
	})
	mux.HandleFunc("POST /api/v1/mounts/read", func(w http.ResponseWriter, r *http.Request) {
		var req api.PieceRequest
		err := readJSON(r, &req)
		if err == nil {
			err = s.Mounts.ReadPiece(r.Context(), req)
		}
		respondEmpty(w, err)
	})
}
