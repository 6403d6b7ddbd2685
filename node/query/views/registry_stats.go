package views

import (
	"time"
)

// Ways to sort [RepositoryStats].
const (
	SortPulls    = "pulls"
	SortPushes   = "pushes"
	SortStars    = "stars"
	SortName     = "name"
	SortLastPull = "last_pull"
	SortLastPush = "last_push"
)

// StatsRequest asks for a page of the statistics of repositories.
type StatsRequest struct {
	Sort   string // what to sort the repositories by; default SortPulls
	Order  string // "asc" or "desc"; default: names ascending, all else descending
	Limit  int    // repositories per page; default 100, at most 1000
	Last   string // the name after which the page begins
	Query  string // a substring that names must contain
	Actors bool   // also list the names of the users who pushed or pulled
}

// StatsPage is a page of repositories with their statistics.
type StatsPage struct {
	Total        int               `json:"total"` // number of repositories on all pages
	Repositories []RepositoryStats `json:"repositories"`
	Next         string            `json:"next,omitempty"` // pass as "last" to get the next page; empty on the last page
}

// RepositoryStats counts what happened to a repository, here or in a registry that sends
// notifications. A pushed tag is one push, and a pulled image one pull, however many manifests and
// blobs were requested.
type RepositoryStats struct {
	Name      string    `json:"name"`
	Pushes    int64     `json:"pushes"`
	Pulls     int64     `json:"pulls"`
	Stars     int64     `json:"stars"`
	Deletes   int64     `json:"deletes"` // deleted tags, manifests and blobs; a manifest with its tags counts once
	Mounts    int64     `json:"mounts"`
	Untagged  int64     `json:"untagged_pushes"` // manifests pushed by digest, such as those of an index
	FirstPush time.Time `json:"first_push,omitzero"`
	LastPush  time.Time `json:"last_push,omitzero"`
	FirstPull time.Time `json:"first_pull,omitzero"`
	LastPull  time.Time `json:"last_pull,omitzero"`
	// Deleted is when the whole repository was deleted, unless something was pushed since.
	Deleted     time.Time `json:"deleted,omitzero"`
	BytesPushed int64     `json:"bytes_pushed"` // total size of the pushed blobs
	BytesPulled int64     `json:"bytes_pulled"`
	Actors      int       `json:"actors"`
	Tags        int       `json:"tags"`
	ActorNames  []string  `json:"actor_names,omitempty"`
	// Registry is the host of the repository's registry, or "this-node". It is left out if no event has named one.
	Registry string `json:"registry,omitempty"`
}

// RepositoryDetail breaks a repository's statistics down by day, tag and user, newest first.
type RepositoryDetail struct {
	RepositoryStats
	History []StatsDay   `json:"history"`
	ByTag   []StatsTag   `json:"by_tag"`
	ByActor []StatsActor `json:"by_actor"`
}

// StatsDay holds a repository's statistics for one UTC day.
type StatsDay struct {
	Day         string `json:"day"` // the date, such as 2026-11-20
	Pushes      int64  `json:"pushes"`
	Pulls       int64  `json:"pulls"`
	Deletes     int64  `json:"deletes"`
	BytesPushed int64  `json:"bytes_pushed"`
	BytesPulled int64  `json:"bytes_pulled"`
}

// StatsTag counts the pushes and pulls of a tag.
type StatsTag struct {
	Tag      string    `json:"tag"`
	Digest   string    `json:"digest,omitempty"` // digest of the last push
	Pushes   int64     `json:"pushes"`
	Pulls    int64     `json:"pulls"`
	LastPush time.Time `json:"last_push,omitzero"`
	LastPull time.Time `json:"last_pull,omitzero"`
	Deleted  time.Time `json:"deleted,omitzero"` // when it was deleted, unless it was pushed since
}

// StatsActor counts one user's pushes and pulls.
type StatsActor struct {
	Name   string    `json:"name"`
	Pushes int64     `json:"pushes"`
	Pulls  int64     `json:"pulls"`
	First  time.Time `json:"first,omitzero"`
	Last   time.Time `json:"last,omitzero"`
}
