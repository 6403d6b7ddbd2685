package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Statistics of pulls through the registry, and of the upstream traffic that the node saved.
type (
	PullFigures     = transfers.PullFigures
	RegistryFigures = transfers.RegistryFigures
	FiguresRequest  = transfers.FiguresRequest
)

// Savings returns pull statistics per registry and, if req asks for it, per day.
func (x *Exchange) Savings(ctx context.Context, req FiguresRequest) ([]RegistryFigures, error) {
	return x.services().Transfers.Savings.Savings(ctx, req)
}

// SavingsSince returns the pull statistics of each registry since the node started, for metrics.
//
// Deprecated: Use [Exchange.Savings] or [github.com/dockchains/dockchain/node/api.Client.Savings], which count by day.
// The totals since the start are in the node's /metrics.
func (x *Exchange) SavingsSince() map[string]PullFigures {
	return x.services().Transfers.Savings.Totals()
}

// Gives returns a function that counts n bytes of the repository name as served to a registry client, for the pull
// statistics. If the parameter here is true, they count as served from disk, without waiting for a download.
func (x *Exchange) Gives(name string, here bool) (count func(n int64)) {
	return x.services().Puller.ServedCounter(name, here)
}

// Found returns how many bytes, since the node started, did not have to be downloaded because they could be copied
// from similar local layers.
func (x *Exchange) Found() int64 { return x.services().Updater.ReusedBytes.Load() }
