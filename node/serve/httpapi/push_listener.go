package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) pushListenerRoutes(mux *router) {
	if s.OpenPushListener == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/push-listener", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(context.Context) (api.PushListenerResponseBody, error) {
			certificate, err := s.OpenPushListener()
			return api.PushListenerResponseBody{Certificate: string(certificate)}, err
		})
	})
}
