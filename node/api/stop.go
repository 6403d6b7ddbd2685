package api

import (
	"context"
	"io"
)

// Stop ends the node, and returns when its process has ended.
func (c *Client) Stop(ctx context.Context) error {
	res, err := c.do(ctx, RouteStop.Pattern, &None{})
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if _, err = io.Copy(io.Discard, res.Body); ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
