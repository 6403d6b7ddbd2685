package api

import (
	"context"
	"net/http"
	"time"

	"github.com/dockchains/dockchain/node/traffic/bandwidth"
)

// LimitsStatus holds the node's current bandwidth limits and traffic. [Client.LimitsStatus] and [Client.SetLimits]
// return it.
//
// See [bandwidth.Status] for its fields.
type LimitsStatus = bandwidth.Status

// LimitsRequest asks [Client.SetLimits] to change the bandwidth limits of a running node. Most callers set Pause or
// Resume, or Upload and Download of the embedded [LimitsChange], in bytes per second.
//
// See [bandwidth.Request] for its fields.
type LimitsRequest = bandwidth.Request

// Parts of a [LimitsStatus] or a [LimitsRequest].
type (
	LimitsClass  = bandwidth.Class
	LimitsChange = bandwidth.Change
	LimitsBudget = bandwidth.Budget
)

var (
	// ErrBadLimit means that a bandwidth limit is invalid.
	ErrBadLimit = bandwidth.ErrBadLimit
	// ErrNotKept means that a limit was applied but not saved, so a restart will lose it.
	ErrNotKept = bandwidth.ErrNotKept
)

// Activity is a snapshot of a node's transfers and bandwidth use.
type Activity struct {
	Time      time.Time    `json:"time"`
	Peers     int          `json:"peers"` // number of peers connected over libp2p
	Transfers []Transfer   `json:"transfers"`
	Limits    LimitsStatus `json:"limits"`
}

// LimitsStatus returns the current bandwidth limits and traffic.
func (c *Client) LimitsStatus(ctx context.Context) (LimitsStatus, error) {
	var res LimitsStatus
	err := c.call(ctx, http.MethodGet, "limits", nil, &res)
	return res, err
}

// SetLimits changes the running node's bandwidth limits, or pauses or resumes traffic.
func (c *Client) SetLimits(ctx context.Context, req LimitsRequest) (LimitsStatus, error) {
	var res LimitsStatus
	err := c.call(ctx, http.MethodPost, "limits", req, &res)
	return res, err
}

// Activity returns the node's current transfers and bandwidth use.
func (c *Client) Activity(ctx context.Context) (Activity, error) {
	var res Activity
	err := c.call(ctx, http.MethodGet, "activity", nil, &res)
	return res, err
}
