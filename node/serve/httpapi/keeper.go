package httpapi

import (
	"context"
	"net/http"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func (s *server) sync(w http.ResponseWriter, r *http.Request) {
	if s.Sync == nil {
		writeError(w, api.ErrNotFound)
		return
	}
	handleJSON(w, r, s.Sync)
}

// keeperRoutes has the calls for which a request can name a keeper.
type keeperRoutes interface {
	AppendProposal(ctx context.Context, proposal string, way api.Way) (api.Said, error)
	AttachProof(ctx context.Context, name string, subject image.Descriptor, proof []byte, way api.Way) (digest.Digest, error)
}

func wayOf(r *http.Request) api.Way {
	q := r.URL.Query()
	return api.Way{Propose: q.Get("propose") == "true", Keeper: q.Get("keeper")}
}
