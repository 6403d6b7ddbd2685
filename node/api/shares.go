package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/cache/share"
)

// ShareRequest asks [Client.Share] to seed an image of another registry to the network. Set Name to the image, such as
// "postgres:17". Set Follow to also share the tag's later images.
//
// See [share.ShareRequest] for its fields.
type ShareRequest = share.ShareRequest

// SharedImage is an image of another registry that the node seeds to the network. [Client.Share] and [Client.Shares]
// return it.
//
// See [share.Shared] for its fields.
type SharedImage = share.Shared

// Shares seeds images from other registries to the network. [Client] implements it.
type Shares interface {
	Share(context.Context, ShareRequest, func(Progress)) (SharedImage, error)
	Shares(context.Context) ([]SharedImage, error)
	Unshare(ctx context.Context, name string) error
}

type sharesResponse struct {
	Shares []SharedImage `json:"shares"`
}

func (s *server) sharesRoutes(mux *router) {
	if s.Shares == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/shares", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (sharesResponse, error) {
			list, err := s.Shares.Shares(ctx)
			return sharesResponse{orEmpty(list)}, err
		})
	})
	mux.HandleFunc("POST /api/v1/shares", func(w http.ResponseWriter, r *http.Request) {
		stream(s, w, r, func(ctx context.Context, req ShareRequest, progress func(Progress)) (SharedImage, error) {
			if err := s.guardAudience(w, r, audiencerule.Offer{Shares: []string{req.Name}}); err != nil {
				return SharedImage{}, err
			}
			return s.Shares.Share(ctx, req, progress)
		})
	})
	mux.HandleFunc("DELETE /api/v1/shares", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.Shares.Unshare(r.Context(), r.URL.Query().Get("name")))
	})
}

var _ Shares = (*Client)(nil)

// Share seeds an image from another registry to the network, and signs the digest that its tag points to.
func (c *Client) Share(ctx context.Context, req ShareRequest, progress func(Progress)) (SharedImage, error) {
	var res SharedImage
	err := c.stream(ctx, "shares", req, progress, &res)
	return res, err
}

// Shares lists the images from other registries that the node shares.
func (c *Client) Shares(ctx context.Context) ([]SharedImage, error) {
	var res sharesResponse
	err := c.call(ctx, http.MethodGet, "shares", nil, &res)
	return res.Shares, err
}

// Unshare stops seeding a shared image.
func (c *Client) Unshare(ctx context.Context, name string) error {
	if name == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "shares?"+url.Values{"name": {name}}.Encode(), nil, nil)
}
