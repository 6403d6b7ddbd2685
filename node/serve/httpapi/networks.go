package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// routeToNetwork returns a handler that dispatches each request to the network named in its NetworkHeader. Requests
// without the header, and those that concern the whole process, go to first, the handler of the primary network.
func (s *server) routeToNetwork(first http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route, isAPI := strings.CutPrefix(r.URL.Path, "/api/v1/")
		route, _, _ = strings.Cut(route, "/")
		name := api.NormalizeNetworkName(r.Header.Get(api.NetworkHeader))
		if name == "" || s.Further == nil || !isAPI || route == "networks" || route == "page" || route == "stop" {
			first.ServeHTTP(w, r)
			return
		}
		switch h, err := s.Further(name); {
		case err != nil:
			writeError(w, err)
		case h == nil:
			first.ServeHTTP(w, r)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

func (s *server) networksRoutes(mux *router) {
	if s.Networks == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/networks", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.NetworksResponseBody, error) {
			all, err := s.Networks.Networks(ctx)
			return api.NetworksResponseBody{Networks: all}, err
		})
	})
	mux.HandleFunc("POST /api/v1/networks", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Networks.AddNetwork) })
	mux.HandleFunc("DELETE /api/v1/networks/{name}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Left, error) {
			q := r.URL.Query()
			return s.Networks.Leave(ctx, api.LeaveRequest{Name: r.PathValue("name"), Remove: q.Get("remove") == "true", Force: q.Get("force") == "true"})
		})
	})
	mux.HandleFunc("GET /api/v1/networks/{name}/members", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.NetworkMembersResponseBody, error) {
			all, err := s.Networks.Members(ctx, r.PathValue("name"))
			return api.NetworkMembersResponseBody{Members: orEmpty(all)}, err
		})
	})
	mux.HandleFunc("POST /api/v1/networks/{name}/members", func(w http.ResponseWriter, r *http.Request) {
		handleJSON(w, r, func(ctx context.Context, req api.InviteRequest) (api.Invited, error) {
			return s.Networks.Invite(ctx, r.PathValue("name"), req)
		})
	})
	mux.HandleFunc("DELETE /api/v1/networks/{name}/members/{member}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Said, error) {
			req := api.RemoveMemberRequest{Name: r.PathValue("member"), Way: wayOf(r)}
			return s.Networks.RemoveMember(ctx, r.PathValue("name"), req)
		})
	})
}
