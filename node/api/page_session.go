package api

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/dockchains/dockchain/node/release/fetch"
)

// Anyone with access to the node's socket can log in to its web page:
//
//	POST /api/v1/page/link      over the socket: returns a link with a one-time code, valid for a minute
//	POST /api/v1/page/session   the page exchanges the code for a token for its tab
//
// The code is in the URL fragment, which browsers never send. Cookies are not used, because all ports of a host share
// them. A session token is an expiry time and its HMAC under the API token. Sessions therefore survive a restart, and
// a new api.token ends them all.

// PageLink is a one-time login link for the web page.
type PageLink struct {
	URL     string    `json:"url"`
	Code    string    `json:"code"` // the one-time login code contained in the link
	Expires time.Time `json:"expires"`
}

// Request and response bodies of the routes that log a user in to the node's web page.
type (
	PageCodeBody struct {
		Code string `json:"code"`
	}
	PageOpenedBody struct {
		Opened bool `json:"opened"`
	}
	PageSessionBody struct {
		Token   string    `json:"token"`
		Expires time.Time `json:"expires"`
	}
)

// Contents is the result of [Client.Contents]: the layers and runtime settings of one platform of an image.
//
// See [fetch.Contents] for its fields.
type Contents = fetch.Contents

// ContentsRequest selects the image that [Client.Contents] describes. Set Target to the image, and Platform if you want
// another platform than that of the node's machine.
//
// See [fetch.ContentsRequest] for its fields.
type ContentsRequest = fetch.ContentsRequest

// PageLink creates a one-time login link for the node's web page.
func (c *Client) PageLink(ctx context.Context) (PageLink, error) {
	var res PageLink
	err := c.call(ctx, http.MethodPost, "page/link", nil, &res)
	return res, err
}

// PageOpened waits until l is opened or expires, and reports whether it was opened.
func (c *Client) PageOpened(ctx context.Context, l PageLink) (bool, error) {
	var res PageOpenedBody
	err := c.call(ctx, http.MethodPost, "page/opened", PageCodeBody{l.Code}, &res)
	return res.Opened, err
}

// Contents describes an image's layers and configuration. The image need not be local.
func (c *Client) Contents(ctx context.Context, req ContentsRequest) (Contents, error) {
	var res Contents
	q := url.Values{"ref": {req.Target}}
	if req.Platform != "" {
		q.Set("platform", req.Platform)
	}
	err := c.call(ctx, http.MethodGet, "contents?"+q.Encode(), nil, &res)
	return res, err
}
