package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/retention"
)

// Images that members of a site fetch before anybody pulls them.
type (
	PreheatRequest = retention.PreheatRequest
	Preheated      = retention.Preheated
)

// Preheating has members of the site fetch images, and returns when they have ended. A [Client] does it.
type Preheating interface {
	Preheat(context.Context, PreheatRequest, func(Progress)) ([]Preheated, error)
}

var _ Preheating = (*Client)(nil)

type preheatResponse struct {
	Members []Preheated `json:"members"`
}

func (s *server) preheatRoutes(mux *router) {
	if s.Preheating == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/preheat", func(w http.ResponseWriter, r *http.Request) {
		stream(s, w, r, func(ctx context.Context, req PreheatRequest, progress func(Progress)) (preheatResponse, error) {
			all, err := s.Preheating.Preheat(ctx, req, progress)
			return preheatResponse{orEmpty(all)}, err
		})
	})
}

// Preheat has members of the site fetch images, and tells what became of each.
func (c *Client) Preheat(ctx context.Context, req PreheatRequest, progress func(Progress)) ([]Preheated, error) {
	var res preheatResponse
	err := c.stream(ctx, "preheat", req, progress, &res)
	return res.Members, err
}
