package api

import (
	"context"
	"time"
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

// ContentsRun holds the runtime settings and labels from an image's config.
type ContentsRun struct {
	User       string            `json:"user,omitempty"` // the user that the container runs as; empty means root
	Ports      []string          `json:"ports,omitempty"`
	Volumes    []string          `json:"volumes,omitempty"`
	Entrypoint []string          `json:"entrypoint,omitempty"`
	Command    []string          `json:"command,omitempty"` // arguments to the entrypoint
	Directory  string            `json:"directory,omitempty"`
	Env        []string          `json:"env,omitempty"`
	Labels     map[string]string `json:"labels,omitempty"`
	Created    *time.Time        `json:"created,omitempty"`
}

// ContentsRequest selects the image and platform to describe. An empty Platform means this machine's platform, or the
// image's first platform if it lacks this machine's.
//
// See [Client.Contents]. Set Target to the image, and Platform if you want another platform than that of the node's
// machine.
type ContentsRequest struct {
	Target   string `query:"ref=TARGET"`
	Platform string `query:"platform=OS/ARCH"`
}

// Contents describes the layers and runtime settings of one platform of an image.
//
// See [Client.Contents].
type Contents struct {
	Digest    string             `json:"digest"`              // digest of the manifest
	Platform  string             `json:"platform,omitempty"`  // the platform described here
	Platforms []ContentsPlatform `json:"platforms,omitempty"` // all platforms of the image, if there are several
	Size      int64              `json:"size"`                // total size of the layers, in bytes
	Layers    []ContentsLayer    `json:"layers"`
	ContentsRun
}

// ContentsPlatform names one platform of a multi-platform image, and the digest of its manifest.
type ContentsPlatform struct {
	Platform string `json:"platform"`
	Digest   string `json:"digest"`
}

// ContentsLayer describes an image layer, with the build step that created it if the image's history has one.
type ContentsLayer struct {
	Digest string `json:"digest"`
	Size   int64  `json:"size"`
	Step   string `json:"step,omitempty"`
	Local  bool   `json:"local"`
}

// PageLink creates a one-time login link for the node's web page.
func (c *Client) PageLink(ctx context.Context) (PageLink, error) {
	return call(ctx, c, RoutePageLink, None{})
}

// PageOpened waits until l is opened or expires, and reports whether it was opened.
func (c *Client) PageOpened(ctx context.Context, l PageLink) (bool, error) {
	res, err := call(ctx, c, RoutePageOpened, PageCodeBody{l.Code})
	return res.Opened, err
}

// Contents describes an image's layers and configuration. The image need not be local.
func (c *Client) Contents(ctx context.Context, req ContentsRequest) (Contents, error) {
	return call(ctx, c, RouteContents, req)
}
