package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/internal/serve/views"
	"github.com/dockchains/dockchain/node/internal/storage/retention"
)

// Types for listing and removing local images, and for disk usage.
type (
	ImageHere     = retention.ImageHere
	ImagesHere    = retention.ImagesHere
	ImagesRequest = retention.ImagesRequest
	KindHere      = retention.KindHere
	RevokedImage  = retention.RevokedImage
	RemoveRequest = retention.RemoveRequest
	RemovedImage  = retention.Removed
)

// MissingReleases describes the user's own releases that are not on the disk.
type MissingReleases = views.MissingReleases

// Stock lists the local images and their disk usage. [Client] implements it.
type Stock interface {
	Images(context.Context, ImagesRequest) (ImagesHere, error)
}

// Remover removes images from the node's disk. [Client] implements it.
type Remover interface {
	Remove(context.Context, RemoveRequest) (RemovedImage, error)
}

func (s *server) removeRoutes(mux *router) {
	if s.Remover == nil {
		return
	}
	mux.HandleFunc("DELETE /api/v1/images", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (RemovedImage, error) {
			q := r.URL.Query()
			if q.Has("preview") {
				return s.Remover.Remove(ctx, RemoveRequest{Image: q.Get("preview"), DryRun: true})
			}
			return s.Remover.Remove(ctx, RemoveRequest{Image: q.Get("image"), Yes: q.Get("yes") == "true"})
		})
	})
}

func (s *server) imageRoutes(mux *router) {
	if s.Stock == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/images", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (ImagesHere, error) {
			q, err := searchRequest(r.URL.Query())
			if err != nil {
				return ImagesHere{}, err
			}
			return s.Stock.Images(ctx, ImagesRequest{Kind: r.URL.Query().Get("kind"), Limit: q.Limit, Offset: q.Offset})
		})
	})
}

var (
	_ Stock   = (*Client)(nil)
	_ Remover = (*Client)(nil)
)

// Remove removes an image from the node's disk.
func (c *Client) Remove(ctx context.Context, req RemoveRequest) (RemovedImage, error) {
	if req.Image == "" {
		return RemovedImage{}, fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	q := url.Values{"image": {req.Image}}
	if req.Yes {
		q.Set("yes", "true")
	}
	if req.DryRun { // earlier releases would ignore a flag, and remove the image
		q = url.Values{"preview": {req.Image}}
	}
	var res RemovedImage
	err := c.call(ctx, http.MethodDelete, "images?"+q.Encode(), nil, &res)
	return res, err
}

// Images returns a page of the local images, largest first, with totals for all of them.
func (c *Client) Images(ctx context.Context, req ImagesRequest) (ImagesHere, error) {
	q := url.Values{}
	if req.Kind != "" {
		q.Set("kind", req.Kind)
	}
	for name, value := range map[string]int{"limit": req.Limit, "offset": req.Offset} {
		if value != 0 {
			q.Set(name, strconv.Itoa(value))
		}
	}
	var res ImagesHere
	err := c.call(ctx, http.MethodGet, "images?"+q.Encode(), nil, &res)
	return res, err
}
