package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// FetchRecord describes a background fetch and its progress, as [Client.Fetches] lists it.
//
// See [retention.Record] for its fields.
type FetchRecord = retention.Record

// FetchAsked asks [Client.AskFetch] to fetch an image in the background. Set Target to a name or a magnet link.
//
// See [retention.Request] for its fields.
type FetchAsked = retention.Request

// States of a FetchRecord.
const (
	FetchWaiting = retention.Waiting
	FetchRunning = retention.Running
	FetchDone    = retention.Done
	FetchFailed  = retention.Failed
)

// Fetches manages a node's background fetches. [Client] implements it.
type Fetches interface {
	AskFetch(context.Context, FetchAsked) (FetchRecord, error)
	Fetches(context.Context) ([]FetchRecord, error)
	StopFetch(ctx context.Context, which string) error
}

type FetchesResponseBody struct {
	Fetches []FetchRecord `json:"fetches"`
}

// AskFetch queues a background fetch, and returns once the node has stored the request.
func (c *Client) AskFetch(ctx context.Context, req FetchAsked) (FetchRecord, error) {
	var res FetchRecord
	err := c.call(ctx, http.MethodPost, "fetches", req, &res)
	return res, err
}

// Fetches lists the background fetches, newest first.
func (c *Client) Fetches(ctx context.Context) ([]FetchRecord, error) {
	var res FetchesResponseBody
	err := c.call(ctx, http.MethodGet, "fetches", nil, &res)
	return res.Fetches, err
}

// StopFetch cancels the background fetch with the given id or target, and removes it from the list.
func (c *Client) StopFetch(ctx context.Context, which string) error {
	if which == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "fetches/"+url.PathEscape(which), nil, nil)
}
