package httpapi

import (
	"context"
	"net"
)

type filesKey struct{}

// LentFiles returns a function that connects to the API client of the request in ctx, so that the node can ask it to
// open the user's files. ok is false if the client does not offer that.
func LentFiles(ctx context.Context) (dial func(context.Context) (net.Conn, error), ok bool) {
	e, ok := ctx.Value(filesKey{}).(*clientEngine)
	if !ok {
		return nil, false
	}
	return e.dial, true
}
