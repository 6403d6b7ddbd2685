package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) author(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.AuthorStatus, error) {
		return s.backend.Signer.Author(ctx, r.URL.Query().Get("author"))
	})
}

func (s *server) rotate(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, _ api.EmptyRequestBody) (api.AuthorStatus, error) {
		return s.backend.Keys.RotateKeys(ctx)
	})
}

func (s *server) recoverKeys(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, req api.RecoverRequest) (api.Recovered, error) {
		return s.backend.Keys.RecoverKeys(ctx, req)
	})
}

// Restored lets the user confirm, after restoring a backup, that no other node has a copy of the author's log.
// [api.Client] implements it.
type Restored interface {
	NobodyElse(context.Context) (api.AuthorStatus, error)
}

func (s *server) confirmSoleWriter(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, _ api.EmptyRequestBody) (api.AuthorStatus, error) {
		if s.Restored == nil {
			return api.AuthorStatus{}, api.ErrNotFound
		}
		return s.Restored.NobodyElse(ctx)
	})
}

func (s *server) retire(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, _ api.EmptyRequestBody) (api.AuthorStatus, error) {
		return s.backend.Signer.RetireAuthor(ctx)
	})
}

func (s *server) revoke(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Signer.Revoke)
}
