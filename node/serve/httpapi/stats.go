package httpapi

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"slices"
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

// Events adds the route at which registries post notifications. receiver must limit their size.
func (m *Mux) Events(receiver http.Handler) { m.routes.Handle(api.RouteEvents.Pattern, receiver) }

// Statistics adds the routes for what registries have reported.
func (m *Mux) Statistics(stats Statistics) {
	m.routes.Handle(api.RouteStats.Pattern, decoding(func(w http.ResponseWriter, r *http.Request, p api.StatsParams) {
		page, err := statsPage(r, stats, p)
		respond(w, page, err)
	}))
	m.routes.Handle(api.RouteRepositoryStats.Pattern,
		decoding(func(w http.ResponseWriter, r *http.Request, p api.RepositoryStatsParams) {
			detail, err := repositoryStats(r, stats, p)
			respond(w, detail, err)
		}))
	handle(m, api.RouteKeptEvents, stats.KeptEvents)
	handleNoResult(m, api.RouteStar, func(ctx context.Context, p api.NameParams) error {
		return stats.Star(ctx, p.Name, true)
	})
	handleNoResult(m, api.RouteUnstar, func(ctx context.Context, p api.NameParams) error {
		return stats.Star(ctx, p.Name, false)
	})
}

// statsPage returns an [api.StatsPage], or a drecPage if r asks for that format.
func statsPage(r *http.Request, stats Statistics, p api.StatsParams) (any, error) {
	drec, err := wantsDREC(r, p.Format)
	if err != nil {
		return nil, err
	}
	p.Actors = p.Actors || drec
	page, err := stats.Repositories(r.Context(), p.StatsRequest)
	page.Repositories = orEmpty(page.Repositories)
	if err != nil || !drec {
		return page, err
	}
	converted := drecPage{Total: page.Total, Repositories: []api.DRECStats{}, Next: page.Next}
	for _, repository := range page.Repositories {
		converted.Repositories = append(converted.Repositories, api.AsDREC(repository))
	}
	return converted, nil
}

// repositoryStats returns an [api.RepositoryDetail], or [api.DRECStats] if r asks for that format.
func repositoryStats(r *http.Request, stats Statistics, p api.RepositoryStatsParams) (any, error) {
	drec, err := wantsDREC(r, p.Format)
	if err != nil {
		return nil, err
	}
	d, err := stats.Repository(r.Context(), p.Name)
	if err != nil || !drec {
		return d, err
	}
	return api.AsDREC(d.RepositoryStats), nil
}

// wantsDREC reports whether the parameter format, or else r's Accept header, selects [api.DRECStats].
func wantsDREC(r *http.Request, format string) (bool, error) {
	switch format {
	case "drec", "json":
		return format == "drec", nil
	case "":
		return slices.ContainsFunc(strings.Split(r.Header.Get("Accept"), ","), func(t string) bool {
			mediaType, _, err := mime.ParseMediaType(t)
			return err == nil && mediaType == api.DRECType
		}), nil
	}
	return false, fmt.Errorf("%w: format must be json or drec, not %q", api.ErrBadRequest, format)
}
