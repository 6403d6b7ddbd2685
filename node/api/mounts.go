package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/early/lazypull"
)

// ChainRequest asks [Client.MountChain] for a layer that containerd lacks, so that a container can start before the
// layer has arrived. The mount service sets Chain to the layer's chain ID.
//
// See [lazypull.ChainRequest] for its fields.
type ChainRequest = lazypull.ChainRequest

// Mount describes a layer that the mount service should mount, so that a container can start before the layer has
// arrived. [Client.MountChain] returns it.
//
// See [lazypull.Mount] for its fields.
type Mount = lazypull.Mount

// MountSource is the result of [Client.MountSource]: the index and the files from which the mount service mounts a
// layer.
//
// See [lazypull.MountSource] for its fields.
type MountSource = lazypull.MountSource

// MountsPlan is the result of [Client.SyncMounts]. It lists all layers that the mount service should mount.
//
// See [lazypull.MountsPlan] for its fields.
type MountsPlan = lazypull.MountsPlan

// MountsReport is the state that the mount service sends to the node with [Client.SyncMounts]. Its field Mounts
// describes the layers that the service has mounted.
//
// See [lazypull.MountsReport] for its fields.
type MountsReport = lazypull.MountsReport

// MountsStatus is the result of [Client.Mounts]. It says whether the mount service is running, and which layers are
// mounted from this node.
//
// See [lazypull.MountsStatus] for its fields.
type MountsStatus = lazypull.MountsStatus

// PieceRequest names the piece of a mounted layer that [Client.ReadPiece] waits for. Set Digest to the layer's digest,
// and Piece to the piece's index.
//
// See [lazypull.PieceRequest] for its fields.
type PieceRequest = lazypull.PieceRequest

// Types that describe the layers that are mounted for early starts.
type (
	FalseClaim  = lazypull.FalseClaim
	MountState  = lazypull.MountState
	MountStatus = lazypull.MountStatus
)

// States of an image layer that is mounted for early starts.
const (
	MountEarly    = lazypull.Early
	MountWhole    = lazypull.Whole
	MountFailed   = lazypull.Failed
	MountReleased = lazypull.Released
)

// ErrDownloading means that no peer sends a piece, but its layer is on its way. The read should be retried.
var ErrDownloading = errdefs.ErrDownloading

// Mounts lists the layers that are mounted for early starts.
func (c *Client) Mounts(ctx context.Context) (MountsStatus, error) {
	var res MountsStatus
	err := c.call(ctx, http.MethodGet, "mounts", nil, &res)
	return res, err
}

// SyncMounts sends the node r, the state of the layers that the caller has mounted for early starts. It then waits for the
// node's next list of layers to mount.
func (c *Client) SyncMounts(ctx context.Context, r MountsReport) (MountsPlan, error) {
	var res MountsPlan
	err := c.call(ctx, http.MethodPost, "mounts/sync", r, &res)
	return res, err
}

// MountSource returns the data needed to mount the layer with the given id.
func (c *Client) MountSource(ctx context.Context, id string) (MountSource, error) {
	var res MountSource
	err := c.call(ctx, http.MethodGet, "mounts/"+url.PathEscape(id), nil, &res)
	return res, err
}

// ReadPiece blocks until a piece of a mounted layer has been downloaded to the layer's file.
func (c *Client) ReadPiece(ctx context.Context, req PieceRequest) error {
	return c.call(ctx, http.MethodPost, "mounts/read", req, nil)
}

// MountChain starts a lazy pull of a layer that containerd lacks. It returns the layer to mount, or ErrNotFound if
// containerd should download it.
func (c *Client) MountChain(ctx context.Context, req ChainRequest) (Mount, error) {
	var res Mount
	err := c.call(ctx, http.MethodPost, "mounts/chain", req, &res)
	return res, err
}
