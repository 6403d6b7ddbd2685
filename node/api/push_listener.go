package api

import (
	"context"
	"net/http"
)

type pushListenerResponse struct {
	Certificate string `json:"certificate"` // as PEM; its common name is the listener's address
}

func (s *server) pushListenerRoutes(mux *router) {
	if s.OpenPushListener == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/push-listener", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(context.Context) (pushListenerResponse, error) {
			certificate, err := s.OpenPushListener()
			return pushListenerResponse{string(certificate)}, err
		})
	})
}

// OpenPushListener makes the node redirect pushes over TLS too, and returns that listener's certificate as PEM.
func (c *Client) OpenPushListener(ctx context.Context) ([]byte, error) {
	var res pushListenerResponse
	err := c.call(ctx, http.MethodPost, "push-listener", nil, &res)
	return []byte(res.Certificate), err
}
