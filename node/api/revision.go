package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/dockchains/dockchain/internal/revision"
)

// Revision returns a number that grows when clients can rely on new behaviour of the node. Unlike the version, it does
// not depend on how the program was built.
func (c *Client) Revision(ctx context.Context) (int, error) {
	var res versionResponse
	if err := c.call(ctx, http.MethodGet, "version", nil, &res); err != nil || res.Revision > 0 {
		return res.Revision, err
	}
	// Of the releases that report no revision, only the last has this route.
	switch _, err := c.In("").Locate(ctx, LocateRequest{}); {
	case errors.Is(err, ErrBadRequest):
		return revision.Any, nil
	case err != nil:
		return 0, err
	}
	return revision.Lockout, nil
}
