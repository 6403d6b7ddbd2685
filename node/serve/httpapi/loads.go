package httpapi

import "github.com/dockchains/dockchain/node/api"

// Loads adds the internal routes of the loader.
func (m *Mux) Loads(loads api.Loads) {
	handle(m, api.RouteNextLoad, loads.NextLoad)
	handleNoResult(m, api.RouteReportLoad, loads.ReportLoad)
}
