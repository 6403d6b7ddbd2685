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

type MissingImagesResponseBody struct {
	Images []MissingImage `json:"images"`
}

// MissingImages lists the valid releases by one member of a private network that the network's founder has not fully
// downloaded. They could be lost if that member leaves.
func (c *Client) MissingImages(ctx context.Context, network, member string) ([]MissingImage, error) {
	path, err := namePath(member)
	if err != nil {
		return nil, err
	}
	var res MissingImagesResponseBody
	err = c.callNetwork(ctx, http.MethodGet, network, "/members/"+path+"/missing", nil, &res)
	return res.Images, err
}
