package api

import "context"

// Revision returns a number that grows when clients can rely on new behaviour of the node. Unlike the version, it does
// not depend on how the program was built. It is 0 if the node reports none.
func (c *Client) Revision(ctx context.Context) (int, error) {
	res, err := call(ctx, c, RouteVersion, None{})
	return res.Revision, err
}
