package api

import (
	"context"
	"net/http"
)

// Revision returns a number that grows when clients can rely on new behaviour of the node. Unlike the version, it does
// not depend on how the program was built. It is 0 if the node reports none.
func (c *Client) Revision(ctx context.Context) (int, error) {
	var res VersionResponseBody
	err := c.call(ctx, http.MethodGet, "version", nil, &res)
	return res.Revision, err
}
