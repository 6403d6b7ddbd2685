package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

type sticks interface {
	Export(context.Context, api.StickExportRequest, func(api.Progress)) (api.StickResult, error)
	Import(context.Context, api.StickImportRequest, func(api.Progress)) (api.StickResult, error)
}

// Sticks adds the routes that write and read sticks.
func (m *Mux) Sticks(s sticks) {
	handleStream(m.lending, api.RouteExportStick, s.Export)
	handleStream(m.lending, api.RouteImportStick, s.Import)
}
