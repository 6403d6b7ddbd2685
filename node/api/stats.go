package api

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// DRECType is the media type for statistics with the field names of the docker registry event collector. Accepting it
// is equivalent to ?format=drec.
const DRECType = "application/vnd.dockchain.stats.drec+json"

// DRECStats are the statistics of a repository, with the field names of the docker registry event
// collector.
type DRECStats struct {
	RepositoryName string    `json:"repositoryname"`
	FirstPushed    time.Time `json:"firstpushed,omitzero"`
	LastPushed     time.Time `json:"lastpushed,omitzero"`
	FirstPulled    time.Time `json:"firstpulled,omitzero"`
	LastPulled     time.Time `json:"lastpulled,omitzero"`
	NumPulls       int64     `json:"numpulls"`
	NumPushs       int64     `json:"numpushs"`
	NumStars       int64     `json:"numstars"`
	Actors         []string  `json:"actors"`
}

// StatsRequest asks for a page of the statistics of repositories.
//
// See [Client.Repositories]. The zero value selects the 100 repositories with the most pulls. Set Sort for another
// order, Query to filter by name, or Last for further pages.
type StatsRequest struct {
	Sort   string `query:"sort=pulls"`      // "pulls" (default), "pushes", "stars", "name", "last_pull" or "last_push"
	Order  string `query:"order=desc"`      // "asc" or "desc"; default: names ascending, all else descending
	Limit  int    `query:"n=100,positive"`  // repositories per page; default 100, at most 1000
	Last   string `query:"last=NAME"`       // the name after which the page begins
	Query  string `query:"q=PART-OF-NAME"`  // a substring that names must contain
	Actors bool   `query:"actors=true,lax"` // also list the names of the users who pushed or pulled
}

// StatsPage is a page of repositories with their statistics.
//
// See [Client.Repositories].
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
//
// See [Client.Repository].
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

// AsDREC converts r to the format of the docker registry event collector.
func AsDREC(r RepositoryStats) DRECStats {
	return DRECStats{
		RepositoryName: r.Name, FirstPushed: r.FirstPush, LastPushed: r.LastPush, FirstPulled: r.FirstPull, LastPulled: r.LastPull,
		NumPulls: r.Pulls, NumPushs: r.Pushes, NumStars: r.Stars, Actors: append([]string{}, r.ActorNames...),
	}
}

// Repositories returns a page of repository statistics.
func (c *Client) Repositories(ctx context.Context, req StatsRequest) (StatsPage, error) {
	req.Limit = max(req.Limit, 0)
	return call(ctx, c, RouteStats, StatsParams{StatsRequest: req})
}

// Repository returns the detailed statistics of one repository.
func (c *Client) Repository(ctx context.Context, name string) (RepositoryDetail, error) {
	if err := checkPathName(name); err != nil {
		return RepositoryDetail{}, err
	}
	return call(ctx, c, RouteRepositoryStats, RepositoryStatsParams{Name: name})
}

// Star stars or unstars a repository for the node's user.
func (c *Client) Star(ctx context.Context, name string, on bool) error {
	if err := checkPathName(name); err != nil {
		return err
	}
	if on {
		return send(ctx, c, RouteStar, NameParams{name})
	}
	return send(ctx, c, RouteUnstar, NameParams{name})
}

// checkPathName rejects a name with an empty, "." or ".." component, which a URL's path cannot have.
func checkPathName(name string) error {
	for _, part := range strings.Split(name, "/") {
		if part == "" || part == "." || part == ".." {
			return fmt.Errorf("%w: %q is not a repository", ErrBadRequest, name)
		}
	}
	return nil
}
