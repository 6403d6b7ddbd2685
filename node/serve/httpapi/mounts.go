package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Mounts is the node's interface to the service that mounts layers for lazy pulls. [api.Client] implements it.
type Mounts interface {
	Mounts(context.Context) (api.MountsStatus, error)
	SyncMounts(context.Context, api.MountsReport) (api.MountsPlan, error)
	MountSource(ctx context.Context, id string) (api.MountSource, error)
	ReadPiece(context.Context, api.PieceRequest) error
	MountChain(context.Context, api.ChainRequest) (api.Mount, error)
}

// Mounts adds the route that lists mounted layers, and the internal routes of the mount service.
func (m *Mux) Mounts(mounts Mounts) {
	handleNoInput(m, api.RouteMounts, mounts.Mounts)
	handle(m, api.RouteSyncMounts, mounts.SyncMounts)
	handle(m, api.RouteMountSource, func(ctx context.Context, p api.IDParams) (api.MountSource, error) {
		return mounts.MountSource(ctx, p.ID)
	})
	handle(m, api.RouteMountChain, mounts.MountChain)
	handleNoResult(m, api.RouteReadPiece, mounts.ReadPiece)
}
