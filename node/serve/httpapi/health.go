package httpapi

import (
	"context"
	"fmt"
	"net/http"
)

// Check is a readiness check. If Warning is set, a failure shows in /readyz?verbose but does not make the node
// unready.
type Check struct {
	Name    string
	Warning bool
	Run     func(context.Context) error
}

func (s *server) healthz(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "ok")
}

func (s *server) readyz(w http.ResponseWriter, r *http.Request) {
	var report []string
	status := http.StatusOK
	for _, c := range s.Checks {
		switch err := c.Run(r.Context()); {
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
	if r.URL.Query().Has("verbose") {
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
