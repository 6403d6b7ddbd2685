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
