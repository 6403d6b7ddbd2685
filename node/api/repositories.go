package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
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
