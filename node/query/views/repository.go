package views

import (
	"time"
)

// Repository is a repository of the local registry.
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
type RepositorySettings struct {
	PublishOnPush *bool `json:"publish_on_push,omitempty"`
}
