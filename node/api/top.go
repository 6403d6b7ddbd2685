package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/audit/tally"
)

// TopRequest filters and orders the ranking that [Client.Top] returns. By default, the images with the most days
// without a failure come first. Set Worst to list those that failed, Image to filter by name, or Limit.
//
// See [tally.Request] for its fields.
type TopRequest = tally.Request

// RanImage holds the statistics on how one image ran on the node's machine.
type RanImage = tally.Image

// Top ranks images by how well they ran on this machine, according to the journal. [Client] implements it.
type Top interface {
	Top(context.Context, TopRequest) (TopImages, error)
}

// TopImages is a ranked list of the images that ran on this machine.
type TopImages struct {
	Images []RanImage `json:"images"`
	Total  int        `json:"total"`
}

func (s *server) topRoutes(mux *router) {
	if s.Top == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/top", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (TopImages, error) {
			q := r.URL.Query()
			req := TopRequest{Image: typed.Word(q.Get("image"))}
			switch order := q.Get("order"); order {
			case "", "best":
			case "worst":
				req.Worst = true
			default:
				return TopImages{}, fmt.Errorf("%w: order must be best or worst, not %s", ErrBadRequest, order)
			}
			var err error
			if req.Limit, err = limitOf(q); err != nil {
				return TopImages{}, err
			}
			top, err := s.Top.Top(ctx, req)
			top.Images = orEmpty(top.Images)
			return top, err
		})
	})
}

var _ Top = (*Client)(nil)

// Top ranks images by how well they ran on the node's machine.
func (c *Client) Top(ctx context.Context, req TopRequest) (TopImages, error) {
	q := url.Values{"limit": {fmt.Sprint(req.Limit)}}
	if req.Worst {
		q.Set("order", "worst")
	}
	if req.Image != "" {
		q.Set("image", req.Image)
	}
	var res TopImages
	err := c.call(ctx, http.MethodGet, "top?"+q.Encode(), nil, &res)
	return res, err
}
