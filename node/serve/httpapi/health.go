package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Check is a readiness check. If Warning is set, a failure shows in /readyz?verbose but does not make the node
// unready.
type Check struct {
	Name    string
	Warning bool
	Run     func(context.Context) error
}

// Monitoring adds the routes for probes and for Prometheus.
func (m *Mux) Monitoring(checks []Check, metrics http.Handler) {
	handleRaw(m.routes, api.RouteHealth, func(w http.ResponseWriter, _ *http.Request, _ api.None) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		fmt.Fprintln(w, "ok")
	})
	handleRaw(m.routes, api.RouteReady, func(w http.ResponseWriter, r *http.Request, p api.ReadyParams) {
		writeReadiness(r.Context(), w, checks, p.Verbose != nil)
	})
	m.routes.Handle(api.RouteMetrics.Pattern, metrics)
}

func writeReadiness(ctx context.Context, w http.ResponseWriter, checks []Check, isVerbose bool) {
	var report []string
	status := http.StatusOK
	for _, c := range checks {
		switch err := c.Run(ctx); {
		case err == nil:
			report = append(report, c.Name+": ok")
		case c.Warning:
			report = append(report, c.Name+": warning: "+err.Error())
		default:
			status = http.StatusServiceUnavailable
			report = append(report, c.Name+": "+err.Error())
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	if isVerbose {
		for _, l := range report {
			fmt.Fprintln(w, l)
		}
	}
	if status == http.StatusOK {
		fmt.Fprintln(w, "ready")
	} else {
		fmt.Fprintln(w, "not ready")
	}
}
