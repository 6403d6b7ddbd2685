package api

import (
	"context"
	"time"
)

type PullsResponseBody struct {
	Pulls  []PullRecord `json:"pulls"`
	Silent []SiteMember `json:"silent,omitempty"` // the members whose pulls are missing
	Missed int          `json:"missed,omitempty"` // their number
}

// States of a PullRecord.
const (
	PullRunning = "running"
	PullDone    = "done"
	PullFailed  = "failed"
)

// PullRecord is one pull by a client of the registry, with the sources of its bytes.
//
// See [Client.Pulls] and [Client.SitePulls].
type PullRecord struct {
	ID        uint64    `json:"id"`
	Started   time.Time `json:"started"`
	Name      string    `json:"name"` // the image name that the client requested
	Digest    string    `json:"digest,omitempty"`
	Client    string    `json:"client,omitempty"` // user agent
	State     string    `json:"state"`            // running, done, failed
	FromPeers int64     `json:"bytes_from_peers"`
	// FromNeighbours is how many of the bytes from peers came from nodes on the local network or in the same site.
	FromNeighbours int64   `json:"bytes_from_neighbours"`
	FromUpstream   int64   `json:"bytes_from_upstream"`
	FromDisk       int64   `json:"bytes_from_disk"`
	Seconds        float64 `json:"seconds"` // from the first request to the last byte
	Why            string  `json:"why,omitempty"`
	// Cause is set if the pull failed.
	Cause PullCause `json:"cause,omitzero"`
	PullTimes
	Member string `json:"member,omitempty"` // the node that served the pull; set in site-wide lists
	// Done of Total bytes have reached the client, of the blobs that it has asked for so far. Only lists of running
	// pulls have these and the rate.
	Done  int64 `json:"bytes_done,omitempty"`
	Total int64 `json:"bytes_total,omitempty"`
	Rate  int64 `json:"bytes_per_second,omitempty"` // over the last few seconds
}

// PullsRequest selects entries from the list of pulls.
//
// See [Client.Pulls] and [Client.SitePulls]. The zero value selects the latest 20. Set Limit for more, or Running for
// only those in progress.
type PullsRequest struct {
	// Limit is the maximum number of pulls to list; 0 means 20, at most 1000.
	Limit   int    `json:"limit,omitempty" query:"limit=20"`
	After   uint64 `json:"after,omitempty" query:"after=ID"`       // only pulls with a higher ID
	Running bool   `json:"running,omitempty" query:"running=true"` // only running pulls, with their progress
}

// A PullCause says why a pull failed.
type PullCause struct {
	// Kind is blocked, certificate, credential_helper, damaged, denied, disk, errors, left, limited, not_found,
	// unknown_host, unreachable or other.
	Kind string `json:"kind"`
	Host string `json:"host,omitempty"` // the registry, mirror, token server or storage that failed
	Text string `json:"text"`
}

// The kinds of a PullCause.
const (
	CauseDenied   = "denied" // also how registries answer a mistyped name
	CauseLeft     = "left"
	CauseNotFound = "not_found"
	CauseOther    = "other" // such as the user's own rules
)

// IsFault reports whether the node or its way to the registry has failed, rather than the request being wrong.
func (c PullCause) IsFault() bool {
	switch c.Kind {
	case "", CauseDenied, CauseLeft, CauseNotFound, CauseOther:
		return false
	}
	return true
}

// PullTimes holds the durations of a pull's phases, in seconds. Phases may overlap.
type PullTimes struct {
	Answer     float64 `json:"answer_seconds,omitzero"`         // resolving the name to a digest
	Queue      float64 `json:"queue_seconds,omitzero"`          // waiting for other transfers from the registry
	Silence    float64 `json:"neighbour_wait_seconds,omitzero"` // waiting for neighbours that sent nothing
	Registry   float64 `json:"registry_seconds,omitzero"`       // downloading from the upstream registry
	Neighbours float64 `json:"neighbour_seconds,omitzero"`      // downloading from neighbours
	Peers      float64 `json:"peer_seconds,omitzero"`           // downloading from other peers
}

// Pulls lists what clients pulled through the node's registry, the newest first.
func (c *Client) Pulls(ctx context.Context, req PullsRequest) ([]PullRecord, error) {
	res, err := call(ctx, c, RoutePulls, PullsParams{PullsRequest: req})
	return res.Pulls, err
}
