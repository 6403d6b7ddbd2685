package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// What clients pulled through the registry, and what no other registry had to give for it.
type (
	PullFigures     = transfers.PullFigures
	RegistryFigures = transfers.RegistryFigures
	FiguresRequest  = transfers.FiguresRequest
)

// Savings lists the figures of pulls by registry, and by day where that is wanted.
func (x *Exchange) Savings(ctx context.Context, req FiguresRequest) ([]RegistryFigures, error) {
	return x.services().Transfers.Savings.Savings(ctx, req)
}

// SavingsSince are those since the start by registry, of which there are not many, for metrics.
func (x *Exchange) SavingsSince() map[string]PullFigures {
	return x.services().Transfers.Savings.Totals()
}

// Gives is told by what name a client gets something that was not pushed here, and whether it
// had not to be waited for. What it gives counts the bytes as they go.
func (x *Exchange) Gives(name string, here bool) (count func(n int64)) {
	registry := transfers.ReleasedLabel
	if x.services().Puller.IsThirdParty(name) {
		registry = transfers.RegistryOf(name)
	}
	return func(n int64) { x.services().Transfers.Savings.AddServed(registry, n, here) }
}

// today are the figures of this day, nil where nobody pulled anything.
func (x *Exchange) today() (*PullFigures, error) {
	f, err := x.services().Transfers.Savings.Today()
	if err != nil || f.Pulls == 0 {
		return nil, err
	}
	return &f, nil
}
