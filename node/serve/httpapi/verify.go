package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) verify(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, s.backend.Verifier.VerifyImage)
}

func (s *server) verifyAll(w http.ResponseWriter, r *http.Request) {
	r, done := s.withClientResources(r)
	defer done()
	stream(s, w, r, func(ctx context.Context, _ api.EmptyRequestBody, progress func(api.Progress)) (api.CheckedAll, error) {
		return s.backend.Verifier.VerifyAll(ctx, progress)
	})
}
