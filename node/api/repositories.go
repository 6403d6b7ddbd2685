package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/query/views"
)

// Repository describes a repository of the node's local registry. [Client.Repo] returns it with its tags, and
// [Client.Repos] without them.
//
// See [views.Repository] for its fields.
type Repository = views.Repository

// RepositorySettings holds the changes that [Client.SetRepo] makes to a repository. A nil field leaves its setting
// unchanged. Set PublishOnPush to choose whether the node publishes every tag that is pushed.
//
// See [views.RepositorySettings] for its fields.
type RepositorySettings = views.RepositorySettings

// RepositoryTag is a tag of a [Repository].
type RepositoryTag = views.RepositoryTag

type RepositoriesResponseBody struct {
	Repositories []Repository `json:"repositories"`
}

// Repos lists the repositories of the local registry.
func (c *Client) Repos(ctx context.Context) ([]Repository, error) {
	var res RepositoriesResponseBody
	err := c.call(ctx, http.MethodGet, "repositories", nil, &res)
	return res.Repositories, err
}

// Repo describes a repository of the local registry, with its tags.
func (c *Client) Repo(ctx context.Context, name string) (res Repository, err error) {
	path, err := repositoryPath(name)
	if err == nil {
		err = c.call(ctx, http.MethodGet, path, nil, &res)
	}
	return res, err
}

// SetRepo changes the settings of a repository, which need not exist yet.
func (c *Client) SetRepo(ctx context.Context, name string, s RepositorySettings) (res Repository, err error) {
	path, err := repositoryPath(name)
	if err == nil {
		err = c.call(ctx, http.MethodPut, path, s, &res)
	}
	return res, err
}

// RemoveRepo deletes a repository from the local registry. Published images stay published.
func (c *Client) RemoveRepo(ctx context.Context, name string) error {
	path, err := repositoryPath(name)
	if err == nil {
		err = c.call(ctx, http.MethodDelete, path, nil, nil)
	}
	return err
}

func repositoryPath(name string) (string, error) {
	if name == "" {
		return "", fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return "repositories/" + url.PathEscape(name), nil
}
