package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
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

func (s *server) newsRoutes(mux *router) {
	if s.News == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/news", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.NewsList, error) {
			req, err := newsRequest(r.URL.Query())
			if err != nil {
				return api.NewsList{}, err
			}
			list, err := s.News.News(ctx, req)
			list.News, list.Muted = orEmpty(list.News), orEmpty(list.Muted)
			return list, err
		})
	})
	mux.HandleFunc("DELETE /api/v1/news/{id}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.News.ReadNews(r.Context(), r.PathValue("id")))
	})
	mux.HandleFunc("PUT /api/v1/news/muted/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.News.MuteNews(r.Context(), r.PathValue("name"), true))
	})
	mux.HandleFunc("DELETE /api/v1/news/muted/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.News.MuteNews(r.Context(), r.PathValue("name"), false))
	})
}

func newsRequest(q url.Values) (req api.NewsRequest, err error) {
	if text := q.Get("since"); text != "" {
		if req.Since, err = time.Parse(time.RFC3339Nano, text); err != nil {
			return req, fmt.Errorf("%w: since must be a time such as 2026-12-21T14:00:00Z: %.100q", api.ErrBadRequest, text)
		}
	}
	if q.Has("from") {
		if req.From, err = indexOf(q, "from"); err != nil {
			return req, err
		}
	}
	if text := q.Get("wait"); text != "" {
		if req.Wait, err = time.ParseDuration(text); err != nil || req.Wait < 0 {
			return req, fmt.Errorf("%w: wait must be a time such as 30s: %.100q", api.ErrBadRequest, text)
		}
	}
	req.Wait = min(req.Wait, maxNewsWait)
	return req, nil
}
