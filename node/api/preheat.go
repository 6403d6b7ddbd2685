package api

import (
	"context"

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

type PreheatResponseBody struct {
	Members []Preheated `json:"members"`
}

// Preheat prefetches images on the nodes of the site, and returns their results.
func (c *Client) Preheat(ctx context.Context, req PreheatRequest, progress func(Progress)) ([]Preheated, error) {
	var res PreheatResponseBody
	err := c.stream(ctx, "preheat", req, progress, &res)
	return res.Members, err
}
