package httpapi

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// Statistics provides repository statistics collected from registry notifications. [api.Client] implements it.
type Statistics interface {
	Repositories(context.Context, api.StatsRequest) (api.StatsPage, error)
	Repository(ctx context.Context, name string) (api.RepositoryDetail, error)
	Star(ctx context.Context, name string, on bool) error
	KeptEvents(context.Context, api.KeptEventsRequest) (api.KeptEventsPage, error)
}

type drecPage struct {
	Total        int             `json:"total"`
	Repositories []api.DRECStats `json:"repositories"`
	Next         string          `json:"next,omitempty"`
}

func (s *server) statsRoutes(mux *router) {
	if s.Statistics == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/stats/repositories", s.statsRepositories)
	mux.HandleFunc("GET /api/v1/stats/repositories/{name...}", s.statsRepository)
	mux.HandleFunc("GET /api/v1/events/{kind}", s.storedEvents)
	mux.HandleFunc("PUT /api/v1/stats/stars/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.Statistics.Star(r.Context(), r.PathValue("name"), true))
	})
	mux.HandleFunc("DELETE /api/v1/stats/stars/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.Statistics.Star(r.Context(), r.PathValue("name"), false))
	})
}

func (s *server) statsRepositories(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (any, error) {
		req, drec, err := readStatsRequest(r)
		if err != nil {
			return nil, err
		}
		page, err := s.Statistics.Repositories(ctx, req)
		page.Repositories = orEmpty(page.Repositories)
		if err != nil || !drec {
			return page, err
		}
		old := drecPage{Total: page.Total, Repositories: []api.DRECStats{}, Next: page.Next}
		for _, r := range page.Repositories {
			old.Repositories = append(old.Repositories, api.AsDREC(r))
		}
		return old, nil
	})
}

func (s *server) statsRepository(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (any, error) {
		_, drec, err := readStatsRequest(r)
		if err != nil {
			return nil, err
		}
		d, err := s.Statistics.Repository(ctx, r.PathValue("name"))
		if err != nil || !drec {
			return d, err
		}
		return api.AsDREC(d.RepositoryStats), nil
	})
}

// readStatsRequest parses r's query. drec reports whether the client wants the [api.DRECStats] format.
func readStatsRequest(r *http.Request) (req api.StatsRequest, drec bool, err error) {
	q := r.URL.Query()
	req = api.StatsRequest{Sort: q.Get("sort"), Order: q.Get("order"), Last: q.Get("last"), Query: q.Get("q")}
	if n := q.Get("n"); n != "" {
		if req.Limit, err = strconv.Atoi(n); err != nil || req.Limit < 1 {
			return req, false, fmt.Errorf("%w: n must be a number, 1 or more: %q", api.ErrBadRequest, n)
		}
	}
	switch format := q.Get("format"); format {
	case "drec":
		drec = true
	case "":
		drec = slices.ContainsFunc(strings.Split(r.Header.Get("Accept"), ","), func(t string) bool {
			mediaType, _, err := mime.ParseMediaType(t)
			return err == nil && mediaType == api.DRECType
		})
	case "json":
	default:
		return req, false, fmt.Errorf("%w: format must be json or drec, not %q", api.ErrBadRequest, format)
	}
	req.Actors = drec || q.Get("actors") == "true"
	return req, drec, nil
}
