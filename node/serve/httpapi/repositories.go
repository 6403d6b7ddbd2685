package httpapi

import (
	"context"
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

// Repositories adds the routes for the local registry's repositories. isRegistry reports whether a host:port is that
// registry's address, which is then stripped from repository names.
func (m *Mux) Repositories(shelf Shelf, isRegistry func(host string) bool) {
	local := func(name string) string {
		name = image.Meant(name)
		if host, rest, ok := strings.Cut(name, "/"); ok && isRegistry(host) {
			return rest
		}
		return name
	}
	handleNoInput(m, api.RouteRepos, func(ctx context.Context) (api.RepositoriesResponseBody, error) {
		all, err := shelf.Repos(ctx)
		return api.RepositoriesResponseBody{Repositories: orEmpty(all)}, err
	})
	handle(m, api.RouteRepo, func(ctx context.Context, p api.NameParams) (api.Repository, error) {
		return shelf.Repo(ctx, local(p.Name))
	})
	handle(m, api.RouteSetRepo, func(ctx context.Context, p api.SetRepoParams) (api.Repository, error) {
		return shelf.SetRepo(ctx, local(p.Name), p.Body)
	})
	handleNoResult(m, api.RouteRemoveRepo, func(ctx context.Context, p api.NameParams) error {
		return shelf.RemoveRepo(ctx, local(p.Name))
	})
}
