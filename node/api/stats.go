package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/query/views"
)

// StatsRequest selects the page of statistics that [Client.Repositories] returns. The zero value selects the 100
// repositories with the most pulls. Set Sort for another order, Query to filter by name, or Last for further pages.
//
// See [views.StatsRequest] for its fields.
type StatsRequest = views.StatsRequest

// StatsPage is the result of [Client.Repositories]: a page of repositories with their statistics.
//
// See [views.StatsPage] for its fields.
type StatsPage = views.StatsPage

// RepositoryDetail is the result of [Client.Repository]: the statistics of one repository, by day, tag and user.
//
// See [views.RepositoryDetail] for its fields.
type RepositoryDetail = views.RepositoryDetail

// Parts of a [StatsPage] or a [RepositoryDetail].
type (
	RepositoryStats = views.RepositoryStats
	StatsDay        = views.StatsDay
	StatsTag        = views.StatsTag
	StatsActor      = views.StatsActor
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

// AsDREC converts r to the format of the docker registry event collector.
func AsDREC(r RepositoryStats) DRECStats {
	return DRECStats{
		RepositoryName: r.Name, FirstPushed: r.FirstPush, LastPushed: r.LastPush, FirstPulled: r.FirstPull, LastPulled: r.LastPull,
		NumPulls: r.Pulls, NumPushs: r.Pushes, NumStars: r.Stars, Actors: append([]string{}, r.ActorNames...),
	}
}

// Repositories returns a page of repository statistics.
func (c *Client) Repositories(ctx context.Context, req StatsRequest) (StatsPage, error) {
	q := url.Values{}
	for name, value := range map[string]string{"sort": req.Sort, "order": req.Order, "last": req.Last, "q": req.Query} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if req.Limit > 0 {
		q.Set("n", strconv.Itoa(req.Limit))
	}
	if req.Actors {
		q.Set("actors", "true")
	}
	var page StatsPage
	err := c.call(ctx, http.MethodGet, "stats/repositories?"+q.Encode(), nil, &page)
	return page, err
}

// Repository returns the detailed statistics of one repository.
func (c *Client) Repository(ctx context.Context, name string) (RepositoryDetail, error) {
	var d RepositoryDetail
	path, err := namePath(name)
	if err == nil {
		err = c.call(ctx, http.MethodGet, "stats/repositories/"+path, nil, &d)
	}
	return d, err
}

// Star stars or unstars a repository for the node's user.
func (c *Client) Star(ctx context.Context, name string, on bool) error {
	path, err := namePath(name)
	if err != nil {
		return err
	}
	method := http.MethodDelete
	if on {
		method = http.MethodPut
	}
	return c.call(ctx, method, "stats/stars/"+path, nil, nil)
}

// namePath escapes a repository name for a URL path. It rejects empty, "." and ".." components, because path cleaning
// would change the name.
func namePath(name string) (string, error) {
	for _, part := range strings.Split(name, "/") {
		if part == "" || part == "." || part == ".." {
			return "", fmt.Errorf("%w: %q is not a repository", ErrBadRequest, name)
		}
	}
	return (&url.URL{Path: name}).EscapedPath(), nil
}
