package api

import "context"

type MissingImagesResponseBody struct {
	Images []MissingImage `json:"images"`
}

// MissingImage is a member's valid release that is not completely on this node.
//
// See [Client.MissingImages].
type MissingImage struct {
	Ref    string `json:"ref"` // NAME/REPO:TAG, or NAME/REPO@DIGEST if the tag has moved on
	Digest string `json:"digest"`
	Size   int64  `json:"size"`
}

// MissingImages lists the valid releases by one member of a private network that the network's founder has not fully
// downloaded. They could be lost if that member leaves.
func (c *Client) MissingImages(ctx context.Context, network, member string) ([]MissingImage, error) {
	if err := checkPathName(member); err != nil {
		return nil, err
	}
	network, err := networkInPath(network)
	if err != nil {
		return nil, err
	}
	res, err := call(ctx, c, RouteMissingImages, MemberParams{network, member})
	return res.Images, err
}
