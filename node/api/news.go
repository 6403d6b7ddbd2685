package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/node/audit/news"
)

// NewsList is the result of [Client.News]: the current news about local images, most urgent first.
//
// See [news.List] for its fields.
type NewsList = news.List

// NewsRequest selects the items that [Client.News] returns. The zero value selects all current items. To wait for newer
// ones, set From to the field Next of an earlier [NewsList], and set Wait.
//
// See [news.Request] for its fields.
type NewsRequest = news.Request

// Types for news about local images, such as revocations and newer versions.
type (
	NewsItem   = news.Item
	NewsCounts = news.Counts
)

// Kinds of news items, which report events such as the revocation or update of a local image.
const (
	NewsRevoked = news.Revoked
	NewsFrozen  = news.Frozen
	NewsNewer   = news.Newer
	NewsMoved   = news.Moved
)

// maxNewsWait bounds how long a request waits for news.
const maxNewsWait = time.Minute

// News reports revocations and updates that affect local images. [Client] implements it.
type News interface {
	News(context.Context, NewsRequest) (NewsList, error)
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
		respond(w, r, func(ctx context.Context) (NewsList, error) {
			req, err := newsRequest(r.URL.Query())
			if err != nil {
				return NewsList{}, err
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

func newsRequest(q url.Values) (req NewsRequest, err error) {
	if text := q.Get("since"); text != "" {
		if req.Since, err = time.Parse(time.RFC3339Nano, text); err != nil {
			return req, fmt.Errorf("%w: since must be a time such as 2026-12-21T14:00:00Z: %.100q", ErrBadRequest, text)
		}
	}
	if q.Has("from") {
		if req.From, err = indexOf(q, "from"); err != nil {
			return req, err
		}
	}
	if text := q.Get("wait"); text != "" {
		if req.Wait, err = time.ParseDuration(text); err != nil || req.Wait < 0 {
			return req, fmt.Errorf("%w: wait must be a time such as 30s: %.100q", ErrBadRequest, text)
		}
	}
	req.Wait = min(req.Wait, maxNewsWait)
	return req, nil
}

var _ News = (*Client)(nil)

// News lists revocations and updates that affect local images.
func (c *Client) News(ctx context.Context, req NewsRequest) (NewsList, error) {
	q := url.Values{}
	if !req.Since.IsZero() {
		q.Set("since", req.Since.Format(time.RFC3339Nano))
	}
	if req.From > 0 {
		q.Set("from", strconv.FormatUint(req.From, 10))
	}
	if req.Wait > 0 {
		q.Set("wait", req.Wait.String())
	}
	var res NewsList
	err := c.call(ctx, http.MethodGet, "news?"+q.Encode(), nil, &res)
	return res, err
}

// ReadNews marks a news item as read.
func (c *Client) ReadNews(ctx context.Context, id string) error {
	if id == "" {
		return fmt.Errorf("%w: the id is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "news/"+url.PathEscape(id), nil, nil)
}

// MuteNews mutes news about the repository name if on is true, and unmutes it otherwise.
func (c *Client) MuteNews(ctx context.Context, name string, on bool) error {
	path, err := namePath(name)
	if err != nil {
		return err
	}
	method := http.MethodDelete
	if on {
		method = http.MethodPut
	}
	return c.call(ctx, method, "news/muted/"+path, nil, nil)
}
