package api

import (
	"context"
	"time"
)

type RepositoriesResponseBody struct {
	Repositories []Repository `json:"repositories"`
}

// Repository is a repository of the local registry.
//
// See [Client.Repo] and [Client.Repos].
type Repository struct {
	Name    string    `json:"name"`
	Created time.Time `json:"created"`
	// PublishOnPush signs and announces every tag that is pushed. Only repositories of this node's
	// author can have it.
	PublishOnPush bool            `json:"publish_on_push"`
	TagCount      int             `json:"tag_count"`
	Waiting       int             `json:"waiting"`        // number of pushes that are not published yet
	Tags          []RepositoryTag `json:"tags,omitempty"` // the repository's tags; only in answers about a single repository
}

// RepositoryTag is a tag of the local registry.
type RepositoryTag struct {
	Tag       string    `json:"tag"`
	Digest    string    `json:"digest"`
	MediaType string    `json:"media_type"`
	Size      int64     `json:"size"` // bytes of the manifest
	Pushed    time.Time `json:"pushed"`
	Waiting   bool      `json:"waiting,omitempty"` // it is not published yet
	Tries     int       `json:"tries,omitempty"`   // number of failed attempts to publish it
	Error     string    `json:"error,omitempty"`   // why the last attempt failed
}

// RepositorySettings is an update of a repository's settings. Omitted fields stay unchanged.
//
// See [Client.SetRepo]. A nil field leaves its setting unchanged. Set PublishOnPush to choose whether the node
// publishes every tag that is pushed.
type RepositorySettings struct {
	PublishOnPush *bool `json:"publish_on_push,omitempty"`
}

// Repos lists the repositories of the local registry.
func (c *Client) Repos(ctx context.Context) ([]Repository, error) {
	res, err := call(ctx, c, RouteRepos, None{})
	return res.Repositories, err
}

// Repo describes a repository of the local registry, with its tags.
func (c *Client) Repo(ctx context.Context, name string) (Repository, error) {
	return call(ctx, c, RouteRepo, NameParams{name})
}

// SetRepo changes the settings of a repository, which need not exist yet.
func (c *Client) SetRepo(ctx context.Context, name string, s RepositorySettings) (Repository, error) {
	return call(ctx, c, RouteSetRepo, SetRepoParams{name, s})
}

// RemoveRepo deletes a repository from the local registry. Published images stay published.
func (c *Client) RemoveRepo(ctx context.Context, name string) error {
	return send(ctx, c, RouteRemoveRepo, NameParams{name})
}
