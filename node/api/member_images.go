package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/private/members"
)

// MissingImage is an image that a member of a private network has validly released, but that this node has not fully
// downloaded. [Client.MissingImages] lists such images.
//
// See [members.MissingImage] for its fields.
type MissingImage = members.MissingImage

// MemberImages finds the images that could be lost if a member leaves a private network. [Client] implements it.
type MemberImages interface {
	MissingImages(ctx context.Context, network, member string) ([]MissingImage, error)
}

type missingImagesResponse struct {
	Images []MissingImage `json:"images"`
}

const missingImagesRoute = "GET /api/v1/networks/{name}/members/{member}/missing"

func (s *server) memberImagesRoutes(mux *router) {
	if s.MemberImages == nil {
		return
	}
	mux.HandleFunc(missingImagesRoute, func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (missingImagesResponse, error) {
			all, err := s.MemberImages.MissingImages(ctx, r.PathValue("name"), r.PathValue("member"))
			return missingImagesResponse{orEmpty(all)}, err
		})
	})
}

// MissingImages lists the valid releases by one member of a private network that the network's founder has not fully
// downloaded. They could be lost if that member leaves.
func (c *Client) MissingImages(ctx context.Context, network, member string) ([]MissingImage, error) {
	path, err := namePath(member)
	if err != nil {
		return nil, err
	}
	var res missingImagesResponse
	err = c.callNetwork(ctx, http.MethodGet, network, "/members/"+path+"/missing", nil, &res)
	return res.Images, err
}
