package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/images"
)

// The request and the result of [Client.Sync].
type (
	SyncRequest = images.SyncRequest
	Synced      = images.Synced
)

func (s *server) sync(w http.ResponseWriter, r *http.Request) {
	if s.Sync == nil {
		writeError(w, ErrNotFound)
		return
	}
	handleJSON(w, r, s.Sync)
}

// Sync exchanges the entries of the author's log with the keeper. Without one, it asks whether a peer has them.
func (c *Client) Sync(ctx context.Context, req SyncRequest) (res Synced, err error) {
	err = c.call(ctx, http.MethodPost, "author/sync", req, &res)
	return res, err
}
