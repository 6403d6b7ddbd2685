package api

import (
	"context"
	"net/http"
)

type PushListenerResponseBody struct {
	Certificate string `json:"certificate"` // as PEM; its common name is the listener's address
}

// OpenPushListener makes the node redirect pushes over TLS too, and returns that listener's certificate as PEM.
func (c *Client) OpenPushListener(ctx context.Context) ([]byte, error) {
	var res PushListenerResponseBody
	err := c.call(ctx, http.MethodPost, "push-listener", nil, &res)
	return []byte(res.Certificate), err
}
