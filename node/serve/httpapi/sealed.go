package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Sealer encrypts documents for chosen readers, decrypts them, and adds readers. [api.Client] implements it.
type Sealer interface {
	ReaderKey(context.Context, api.ReaderKeyRequest) (api.Said, error)
	Seal(context.Context, api.SealRequest) (api.Said, error)
	Open(context.Context, api.OpenRequest) (api.Opened, error)
	Disclose(context.Context, api.DiscloseRequest) (api.Disclosed, error)
}

// Sealer adds the routes for sealed documents.
func (m *Mux) Sealer(sealer Sealer) {
	handle(m, api.RouteReaderKey, sealer.ReaderKey)
	handle(m, api.RouteSeal, sealer.Seal)
	handle(m, api.RouteOpen, sealer.Open)
	handle(m, api.RouteDisclose, sealer.Disclose)
}
