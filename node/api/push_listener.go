package api

import "context"

type PushListenerResponseBody struct {
	Certificate string `json:"certificate"` // as PEM; its common name is the listener's address
}

// OpenPushListener makes the node redirect pushes over TLS too, and returns that listener's certificate as PEM.
func (c *Client) OpenPushListener(ctx context.Context) ([]byte, error) {
	res, err := call(ctx, c, RoutePushListener, None{})
	return []byte(res.Certificate), err
}
