package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/lazypull"
)

// Layers that are mounted for podman.
type (
	Mount        = lazypull.Mount
	MountState   = lazypull.MountState
	MountSource  = lazypull.MountSource
	MountStatus  = lazypull.MountStatus
	MountsPlan   = lazypull.MountsPlan
	MountsReport = lazypull.MountsReport
	MountsStatus = lazypull.MountsStatus
	PieceRequest = lazypull.PieceRequest
)

// States of a mount.
const (
	MountEarly    = lazypull.Early
	MountWhole    = lazypull.Whole
	MountFailed   = lazypull.Failed
	MountReleased = lazypull.Released
)

// LayerID is what podman calls a layer on top of another one; the lowest has none below it.
func LayerID(parent string, diffID digest.Digest) string { return lazypull.LayerID(parent, diffID) }

// Mounts tells the service that mounts layers what to do. A [Client] does it.
type Mounts interface {
	Mounts(context.Context) (MountsStatus, error)
	SyncMounts(context.Context, MountsReport) (MountsPlan, error)
	MountSource(ctx context.Context, id string) (MountSource, error)
	ReadPiece(context.Context, PieceRequest) error
}

var _ Mounts = (*Client)(nil)

func (s *server) mountsRoutes(mux *router) {
	if s.Mounts == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/mounts", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Mounts.Mounts) })
	mux.HandleFunc("POST /api/v1/mounts/sync", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Mounts.SyncMounts) })
	mux.HandleFunc("GET /api/v1/mounts/{id}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (MountSource, error) { return s.Mounts.MountSource(ctx, r.PathValue("id")) })
	})
	mux.HandleFunc("POST /api/v1/mounts/read", func(w http.ResponseWriter, r *http.Request) {
		var req PieceRequest
		err := readJSON(r, &req)
		if err == nil {
			err = s.Mounts.ReadPiece(r.Context(), req)
		}
		respondEmpty(w, err)
	})
}

// Mounts lists the layers that podman has from the node.
func (c *Client) Mounts(ctx context.Context) (MountsStatus, error) {
	var res MountsStatus
	err := c.call(ctx, http.MethodGet, "mounts", nil, &res)
	return res, err
}

// SyncMounts reports, and waits for a new plan.
func (c *Client) SyncMounts(ctx context.Context, r MountsReport) (MountsPlan, error) {
	var res MountsPlan
	err := c.call(ctx, http.MethodPost, "mounts/sync", r, &res)
	return res, err
}

// MountSource gives what a layer of the plan is mounted from.
func (c *Client) MountSource(ctx context.Context, id string) (MountSource, error) {
	var res MountSource
	err := c.call(ctx, http.MethodGet, "mounts/"+url.PathEscape(id), nil, &res)
	return res, err
}

// ReadPiece returns when a piece of a mounted layer is in the node's file.
func (c *Client) ReadPiece(ctx context.Context, req PieceRequest) error {
	return c.call(ctx, http.MethodPost, "mounts/read", req, nil)
}
