package api

import (
	"context"
	"time"
)

// Copy is another node that runs with this node's keys.
type Copy struct {
	Addr string `json:"addr"` // the other node's multiaddr, as seen by the peer that reported it
	// SeenBy is the peer that reported the other node, being connected to it and to this one. It is empty if the other
	// node was found on the local network.
	SeenBy string `json:"seen_by,omitempty"`
	Signs  bool   `json:"signs"` // whether the other node signs as this node's author, with the same key
	// Decided means that the other node has rotated the author's keys, so this node can no longer sign.
	Decided bool      `json:"decided,omitempty"`
	Peer    string    `json:"peer,omitempty"` // the other node's peer id, if it differs from this node's
	Seen    time.Time `json:"seen"`           // when the other node was last seen
}

// Where describes for the user where the other node with this node's keys is running.
func (c Copy) Where() string {
	if c.Peer != "" {
		return c.Addr + ", peer " + c.Peer
	}
	if c.SeenBy == "" {
		return c.Addr + ", on the local network"
	}
	return c.Addr + ", as seen by peer " + c.SeenBy
}

// Author returns an author's keys and the state of the author's log.
func (c *Client) Author(ctx context.Context, name string) (AuthorStatus, error) {
	return call(ctx, c, RouteAuthor, AuthorParams{name})
}

// RotateKeys replaces the signing key of the node's author with the successor key that was prepared in advance.
func (c *Client) RotateKeys(ctx context.Context) (AuthorStatus, error) {
	return call(ctx, c, RouteRotateKeys, EmptyRequestBody{})
}

// RecoverKeys rotates the author's keys and revokes log entries, after a key theft or a fork.
func (c *Client) RecoverKeys(ctx context.Context, req RecoverRequest) (Recovered, error) {
	return call(ctx, c, RouteRecoverKeys, req)
}

// NobodyElse confirms that no other node has the author's log, so that a restored node may sign without first checking
// peers for newer entries.
func (c *Client) NobodyElse(ctx context.Context) (AuthorStatus, error) {
	return call(ctx, c, RouteNobodyElse, EmptyRequestBody{})
}

// RetireAuthor permanently closes the log of the node's author.
func (c *Client) RetireAuthor(ctx context.Context) (AuthorStatus, error) {
	return call(ctx, c, RouteRetireAuthor, EmptyRequestBody{})
}

// Revoke revokes a release or a key of the node's author.
func (c *Client) Revoke(ctx context.Context, req RevokeRequest) (Revoked, error) {
	return call(ctx, c, RouteRevoke, req)
}
