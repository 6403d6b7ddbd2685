package httpapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/revision"
)

// Mux serves the API of one network, without access checks. Wrap it in Door.API or GuardSocket before serving it on a
// listener.
//
// Its methods add groups of routes. Call them before the first request, with services that are not nil. If a node lacks
// a service, leave its group out: those routes then answer like any unknown route. Services may call their progress
// functions from several goroutines.
type Mux struct {
	log     *slog.Logger
	routes  *http.ServeMux
	lending lendingRoutes // registers the routes that can use the client's Docker Engine and files
}

// NewMux returns a Mux with the routes that need no service. version is that of the program.
func NewMux(version string, log *slog.Logger) *Mux {
	routes := http.NewServeMux()
	m := &Mux{log: log, routes: routes, lending: newLendingRoutes(routes)}
	routes.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, fmt.Errorf("%w: no such route: %s %s", api.ErrBadRequest, r.Method, r.URL.Path))
	})
	handleNoInput(m, api.RouteVersion, func(context.Context) (api.VersionResponseBody, error) {
		return api.VersionResponseBody{Version: version, Revision: revision.Current}, nil
	})
	return m
}

// ServeHTTP answers r. It turns a handler's panic into an error response, and logs the stack.
func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer func() {
		switch p := recover(); p {
		case nil:
		case http.ErrAbortHandler:
			panic(p)
		default:
			m.log.Error("handler panicked", "path", r.URL.Path, "panic", p, "stack", string(debug.Stack()))
			writeError(w, errors.New("this is a bug in dockchain; the node's log shows where"))
		}
	}()
	liftReadDeadline(w, r)
	m.routes.ServeHTTP(w, r)
}

// handle serves route with do.
func handle[Req, Res any](m *Mux, route api.Route[Req, Res], do func(context.Context, Req) (Res, error)) {
	handleHTTP(m, route, func(_ http.ResponseWriter, r *http.Request, req Req) (Res, error) {
		return do(r.Context(), req)
	})
}

// handleNoInput is handle for a request without fields.
func handleNoInput[Req ~struct{}, Res any](m *Mux, route api.Route[Req, Res], do func(context.Context) (Res, error)) {
	handle(m, route, func(ctx context.Context, _ Req) (Res, error) { return do(ctx) })
}

// handleNoResult is handle for a route that answers 204 No Content.
func handleNoResult[Req any](m *Mux, route api.Route[Req, api.None], do func(context.Context, Req) error) {
	handle(m, route, func(ctx context.Context, req Req) (api.None, error) { return api.None{}, do(ctx, req) })
}

// handleHTTP is handle for a function that needs the HTTP request or the connection.
func handleHTTP[Req, Res any](
	m *Mux, route api.Route[Req, Res], do func(http.ResponseWriter, *http.Request, Req) (Res, error),
) {
	m.routes.Handle(route.Pattern, decoding(func(w http.ResponseWriter, r *http.Request, req Req) {
		res, err := do(w, r, req)
		respond(w, res, err)
	}))
}

// handleRaw serves route with do, which writes the response.
func handleRaw[Req any](routes registrar, route api.Raw[Req], do func(http.ResponseWriter, *http.Request, Req)) {
	routes.Handle(route.Pattern, decoding(do))
}

// registrar is a Mux's routes, or its lending routes.
type registrar interface {
	Handle(pattern string, h http.Handler)
}

// decoding returns a handler that passes the decoded request to next, or rejects it.
func decoding[Req any](next func(http.ResponseWriter, *http.Request, Req)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var req Req
		if err := readRequest(r, &req); err != nil {
			writeError(w, err)
			return
		}
		next(w, r, req)
	}
}
