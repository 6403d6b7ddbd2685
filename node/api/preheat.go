package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/upkeep/preheat"
)

// PreheatRequest asks [Client.Preheat] to have nodes fetch images before clients pull them. Set Images, and either Site
// for all nodes of the site or Members for some of them.
//
// See [preheat.Request] for its fields.
type PreheatRequest = preheat.Request

// Preheated is the result of prefetching one image on one node. [Client.Preheat] returns a list of them.
//
// See [preheat.Preheated] for its fields.
type Preheated = preheat.Preheated

// Preheating prefetches images on the nodes of the site, and waits until they finish. [Client] implements it.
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

// Preheat prefetches images on the nodes of the site, and returns their results.
func (c *Client) Preheat(ctx context.Context, req PreheatRequest, progress func(Progress)) ([]Preheated, error) {
	var res preheatResponse
	err := c.stream(ctx, "preheat", req, progress, &res)
	return res.Members, err
}
