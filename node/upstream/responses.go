package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// errorFromResponse converts an error status to one of this package's errors. It returns nil for success.
func errorFromResponse(res *http.Response) error {
	if res.StatusCode < http.StatusMultipleChoices {
		return nil
	}
	return errorFromAnswer(response.Read(res), res.Status)
}

// errorFromAnswer is errorFromResponse for a response that was read already. status is its status line.
func errorFromAnswer(e response.Error, status string) error {
	switch {
	case e.Status == http.StatusTooManyRequests:
		return api.ErrRegistryRateLimited
	case e.Refusal() == response.Unauthorized:
		e.Err = fmt.Errorf("%w: it requires other credentials than those that docker login saved", api.ErrRegistryDenied)
	case e.Forbids():
		e.Err = api.ErrRegistryDenied
	case e.Status == http.StatusNotFound:
		e.Err = api.ErrRegistryNotFound
	default:
		e.Err = fmt.Errorf("%w: it answers %s", api.ErrRegistryUnreachable, status)
	}
	if e.Reason != "" && errors.Is(e.Err, api.ErrRegistryDenied) {
		e.Err = fmt.Errorf("%w (%s)", e.Err, e.Reason)
	}
	return &e
}

// Ping returns nil if /v2/ at ref's host answers as a registry does: with success, or with a challenge. It sends no
// login.
func (c *Client) Ping(ctx context.Context, ref Ref) error {
	c = c.sender()
	r, err := c.routeOf(ref)
	if err != nil {
		return fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, err)
	}
	return c.ping(ctx, r.server, ref)
}

func (c *Client) ping(ctx context.Context, p endpoint, ref Ref) error {
	base, _, _ := strings.Cut(p.path(ref.path(), "tags", "list"), "/v2/")
	v := &request{
		hostClient: c.hostClient(p),
		ctx:        ctx,
		to:         p,
		client:     &login.Client{},
		method:     http.MethodGet,
		path:       base + "/v2/",
		header:     http.Header{},
	}
	res, err := v.trySchemes()
	if err != nil {
		return unreachable(ctx, err)
	}
	defer discard(res)
	form := response.Read(res).Form
	asksForLogin := res.StatusCode == http.StatusUnauthorized && res.Header.Get("WWW-Authenticate") != ""
	if asksForLogin || (res.StatusCode == http.StatusOK && form != response.Page) {
		return nil
	}
	err = fmt.Errorf("%w: %s/v2/ answers %s, and not as a registry", api.ErrRegistryUnreachable, v.host, res.Status)
	return &response.Error{Err: err, Status: res.StatusCode, Form: form}
}
