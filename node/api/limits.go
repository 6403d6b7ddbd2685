package api

import (
	"context"
	"errors"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Activity is a snapshot of a node's transfers and bandwidth use.
type Activity struct {
	Time      time.Time    `json:"time"`
	Peers     int          `json:"peers"` // number of peers connected over libp2p
	Transfers []Transfer   `json:"transfers"`
	Limits    LimitsStatus `json:"limits"`
}

// ErrBadLimit means that a bandwidth limit is invalid, or names an unknown class of peers.
var ErrBadLimit = errors.New("bad limit")

// LimitsChange is a partial update of the limits; unset fields stay unchanged. Rates are bytes per second, 0 for no limit.
type LimitsChange struct {
	Upload   *int64                     `json:"upload,omitempty"`
	Download *int64                     `json:"download,omitempty"`
	Classes  map[string]swarmdefs.Rates `json:"classes,omitempty"` // new rate limits for each class of peers: lan, node, client, relay, guests
	LimitLAN *bool                      `json:"limit_lan,omitempty"`
}

// LimitsRequest changes the limits of a running node.
//
// See [Client.SetLimits]. Most callers set Pause or Resume, or Upload and Download of the embedded [LimitsChange], in
// bytes per second.
type LimitsRequest struct {
	LimitsChange
	// Pause stops all traffic with peers, for the time in For or, if that is 0, until Resume.
	Pause  bool          `json:"pause,omitempty"`
	For    time.Duration `json:"for,omitempty"`    // how long a pause lasts, in nanoseconds
	Resume bool          `json:"resume,omitempty"` // ends a pause; a scheduled pause applies again in its next window
	// Reset drops all earlier changes, so that the configuration and its schedule apply again. Changes
	// in the same request still count.
	Reset bool `json:"reset,omitempty"`
}

// LimitsBudget holds a node's limits on peer connections and upload buffers.
type LimitsBudget struct {
	Connections           int   `json:"connections"`             // maximum number of BitTorrent connections, including those inside libp2p
	ConnectionsPerTorrent int   `json:"connections_per_torrent"` // maximum number of BitTorrent connections for one torrent
	Peers                 int   `json:"peers"`                   // maximum number of peers connected over libp2p
	RequestMemory         int64 `json:"request_memory"`          // maximum bytes buffered in memory for upload to peers
}

// LimitsClass holds the rate limits and traffic of one kind of peer, such as those on the LAN or behind a relay.
type LimitsClass struct {
	Name string `json:"class"`
	swarmdefs.Rates
	UploadRate   float64 `json:"upload_rate"` // recent upload rate to these peers, in bytes per second
	DownloadRate float64 `json:"download_rate"`
	Uploaded     int64   `json:"uploaded"` // bytes sent to these peers since the node started
	Downloaded   int64   `json:"downloaded"`
	Connections  int     `json:"connections"`
}

// LimitsStatus holds the current limits and traffic.
//
// See [Client.LimitsStatus] and [Client.SetLimits].
type LimitsStatus struct {
	swarmdefs.Rates
	LimitLAN     bool          `json:"limit_lan"`
	UploadRate   float64       `json:"upload_rate"`
	DownloadRate float64       `json:"download_rate"`
	Classes      []LimitsClass `json:"classes"`
	Paused       bool          `json:"paused"`
	PausedBy     string        `json:"paused_by,omitempty"` // what paused the traffic: "command" (the user) or "schedule"
	PausedUntil  time.Time     `json:"paused_until,omitzero"`
	Changed      bool          `json:"changed,omitempty"` // whether the user has overridden any configured rate limit
	Window       string        `json:"window,omitempty"`  // the time window of the bandwidth schedule that applies now
	Next         time.Time     `json:"next,omitzero"`     // when the bandwidth schedule next switches to another time window

	Connections int          `json:"connections"`
	Budget      LimitsBudget `json:"budget"`
	Loaded      int          `json:"torrents_loaded"`
	Active      int          `json:"torrents_active"` // loaded torrents with a connected peer
	Unreachable int64        `json:"unreachable"`     // connections that failed
	Banned      int64        `json:"banned"`          // peers banned for corrupt data
	Refused     int64        `json:"refused"`         // number of connections refused because of the connection limits
}

// ErrNotKept means that a change applies now but could not be saved for the next start.
var ErrNotKept = errors.New("it applies until the node stops, because it could not be saved")

// LimitsStatus returns the current bandwidth limits and traffic.
func (c *Client) LimitsStatus(ctx context.Context) (LimitsStatus, error) {
	return call(ctx, c, RouteLimits, None{})
}

// SetLimits changes the running node's bandwidth limits, or pauses or resumes traffic.
func (c *Client) SetLimits(ctx context.Context, req LimitsRequest) (LimitsStatus, error) {
	return call(ctx, c, RouteSetLimits, req)
}

// Activity returns the node's current transfers and bandwidth use.
func (c *Client) Activity(ctx context.Context) (Activity, error) {
	return call(ctx, c, RouteActivity, None{})
}
