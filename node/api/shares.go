package api

import (
	"context"
	"fmt"
	"time"
)

type SharesResponseBody struct {
	Shares []SharedImage `json:"shares"`
}

// ShareRequest asks to share an image of another registry.
//
// See [Client.Share]. Set Name to the image, such as "postgres:17". Set Follow to also share the tag's later images.
type ShareRequest struct {
	Name   string `json:"name"`             // the image to share: HOST/REPO[:TAG], or a short name such as postgres:17
	Follow bool   `json:"follow,omitempty"` // also shares later images of the tag
	// Platform is the only platform to share, as os/arch[/variant]. The default is the node's platform.
	Platform     string `json:"platform,omitempty"`
	AllPlatforms bool   `json:"all_platforms,omitempty"` // shares all platforms
	// FromPrivate allows sharing layers that are known only from another, private network.
	FromPrivate bool `json:"from_private,omitempty"`
	// PrivateLayers allows sharing only the listed layers from a private network, as comma-separated digests.
	PrivateLayers string `json:"private_layers,omitempty"`
	Way
}

// SharedImage is an image of another registry that this node shares.
//
// See [Client.Share] and [Client.Shares].
type SharedImage struct {
	Name     string    `json:"name"`               // the shared image's name, as HOST/REPO:TAG
	Digest   string    `json:"digest"`             // the digest that the tag pointed to
	Platform string    `json:"platform,omitempty"` // the shared platform; empty for all platforms
	Since    time.Time `json:"since"`              // the day on which you shared this image
	Magnet   string    `json:"magnet"`
	Size     int64     `json:"size"`
	Entry    uint64    `json:"entry"` // index of the entry in your log
	Follow   bool      `json:"follow,omitempty"`
	ShareCame
	ShareState
}

// ShareCame is the outcome of a request to share an image.
type ShareCame struct {
	Existed bool `json:"existed,omitempty"` // the log already had this entry
	// Foreign is the number of non-distributable layers that were left out.
	Foreign  int    `json:"foreign,omitempty"`
	Proposal string `json:"proposal,omitempty"` // the proposed log entry, if others must sign it first
}

// ShareState is the current status of a shared image.
type ShareState struct {
	Given   bool      `json:"given"`            // this node is seeding the image
	Checked time.Time `json:"checked,omitzero"` // when the followed tag was last checked
	Failed  string    `json:"failed,omitempty"` // why the followed tag's current image could not be shared
}

// Share seeds an image from another registry to the network, and signs the digest that its tag points to.
func (c *Client) Share(ctx context.Context, req ShareRequest, progress func(Progress)) (SharedImage, error) {
	return stream(ctx, c, RouteShare, req, progress)
}

// Shares lists the images from other registries that the node shares.
func (c *Client) Shares(ctx context.Context) ([]SharedImage, error) {
	res, err := call(ctx, c, RouteShares, None{})
	return res.Shares, err
}

// Unshare stops seeding a shared image.
func (c *Client) Unshare(ctx context.Context, name string) error {
	if name == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return send(ctx, c, RouteUnshare, UnshareParams{name})
}
