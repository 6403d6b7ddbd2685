package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/private/multinet"
)

// LocateRequest asks [Client.Locate] which of the node's networks an image, author or discussion thread belongs to.
// Most callers set only Target.
//
// See [multinet.LocateRequest] for its fields.
type LocateRequest = multinet.LocateRequest

// Location is the result of [Client.Locate]: the network that the target belongs to, and what the target is called
// there.
//
// See [multinet.Location] for its fields.
type Location = multinet.Location

// Purpose says what the caller of [Client.Locate] will do with the target.
type Purpose = multinet.Purpose

// Values of LocateRequest.Purpose, which says what the caller will do with the image or ID that it looks up.
const (
	ToRead   = multinet.ToRead
	ToSign   = multinet.ToSign
	ToRevoke = multinet.ToRevoke
	ToRemove = multinet.ToRemove
	ToTalk   = multinet.ToTalk
)

// A Locator finds which of the node's networks knows a given image digest or author ID. [Client] implements it.
type Locator interface {
	Locate(context.Context, LocateRequest) (Location, error)
}

// Locate finds which of the networks that the node has joined contains req.Target, an image digest or an ID.
func (c *Client) Locate(ctx context.Context, req LocateRequest) (Location, error) {
	q := url.Values{"target": {req.Target}, "purpose": {string(req.Purpose)}, "default": {req.Default}}
	var res Location
	err := c.call(ctx, http.MethodGet, "networks/locate?"+q.Encode(), nil, &res)
	return res, err
}
