package httpapi

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// maxNewsWait bounds how long a request waits for news.
const maxNewsWait = time.Minute

// News reports revocations and updates that affect local images. [api.Client] implements it.
type News interface {
	News(context.Context, api.NewsRequest) (api.NewsList, error)
	// ReadNews marks an item as read.
	ReadNews(ctx context.Context, id string) error
	// MuteNews mutes news about the repository name if on is true, and unmutes it otherwise.
	MuteNews(ctx context.Context, name string, on bool) error
}

// News adds the routes for news.
func (m *Mux) News(news News) {
	handle(m, api.RouteNews, func(ctx context.Context, req api.NewsRequest) (api.NewsList, error) {
		req.Wait = min(req.Wait, maxNewsWait)
		list, err := news.News(ctx, req)
		list.News, list.Muted = orEmpty(list.News), orEmpty(list.Muted)
		return list, err
	})
	handleNoResult(m, api.RouteReadNews, func(ctx context.Context, p api.IDParams) error {
		return news.ReadNews(ctx, p.ID)
	})
	handleNoResult(m, api.RouteMuteNews, func(ctx context.Context, p api.NameParams) error {
		return news.MuteNews(ctx, p.Name, true)
	})
	handleNoResult(m, api.RouteUnmuteNews, func(ctx context.Context, p api.NameParams) error {
		return news.MuteNews(ctx, p.Name, false)
	})
}
