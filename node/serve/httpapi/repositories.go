package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Shelf manages the repositories of the local registry.
type Shelf interface {
	Repos(ctx context.Context) ([]api.Repository, error)
	Repo(ctx context.Context, name string) (api.Repository, error)
	SetRepo(ctx context.Context, name string, s api.RepositorySettings) (api.Repository, error)
	RemoveRepo(ctx context.Context, name string) error
}

func (s *server) repositoriesRoutes(mux *router) {
	if s.Shelf == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/repositories", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.RepositoriesResponseBody, error) {
			all, err := s.Shelf.Repos(ctx)
			return api.RepositoriesResponseBody{Repositories: orEmpty(all)}, err
		})
	})
	mux.HandleFunc("GET /api/v1/repositories/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Repository, error) { return s.Shelf.Repo(ctx, s.repositoryName(r)) })
	})
	mux.HandleFunc("PUT /api/v1/repositories/{name...}", func(w http.ResponseWriter, r *http.Request) {
		handleJSON(w, r, func(ctx context.Context, set api.RepositorySettings) (api.Repository, error) {
			return s.Shelf.SetRepo(ctx, s.repositoryName(r), set)
		})
	})
	mux.HandleFunc("DELETE /api/v1/repositories/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.Shelf.RemoveRepo(r.Context(), s.repositoryName(r)))
	})
}

// repositoryName returns the normalized repository name from r's path, without the local registry's host.
func (s *server) repositoryName(r *http.Request) string {
	name := image.Meant(r.PathValue("name"))
	if host, rest, ok := strings.Cut(name, "/"); ok && s.IsRegistry != nil && s.IsRegistry(host) {
		return rest
	}
	return name
}
