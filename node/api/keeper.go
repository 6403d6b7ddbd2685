package api

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/release/publish"
)

// SyncRequest asks [Client.Sync] whether another node has the entries that you signed. A keeper, the node that stores
// your log for you, first gets the entries that it lacks. Set Keeper to use another keeper than the node's own, as in
// [Way].
//
// See [publish.SyncRequest] for its fields.
type SyncRequest = publish.SyncRequest

// Synced is the result of [Client.Sync]. It says whether the keeper or a connected peer has all of your log.
//
// See [publish.Synced] for its fields.
type Synced = publish.Synced

// KeeperStatus describes the releases that a keeper stores for others.
type KeeperStatus = views.KeeperStatus

// Sync exchanges the entries of the author's log with the keeper. Without one, it asks whether a peer has them.
func (c *Client) Sync(ctx context.Context, req SyncRequest) (res Synced, err error) {
	err = c.call(ctx, http.MethodPost, "author/sync", req, &res)
	return res, err
}

// WithKeeper returns a client whose AppendProposal and AttachProof use a keeper, written as in [Way].
func (c *Client) WithKeeper(address string) *Client {
	with := *c
	with.keeper = address
	return &with
}

// wayQuery returns the query that carries way in a request without a body.
func wayQuery(way Way) string {
	q := url.Values{}
	if way.Propose {
		q.Set("propose", "true")
	}
	if way.Keeper != "" {
		q.Set("keeper", way.Keeper)
	}
	return strings.TrimSuffix("?"+q.Encode(), "?")
}
