package api

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/ledger"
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

// The states of a background fetch, as its [FetchRecord] shows them.
const (
	FetchWaiting = "waiting"
	FetchRunning = "running"
	FetchDone    = "done"
	FetchFailed  = "failed"
)

// FetchRecord is a background fetch.
//
// See [Client.Fetches].
type FetchRecord struct {
	ID     string `json:"id"`
	Target string `json:"target"` // the image as it was requested
	Ref    string `json:"ref"`    // the image's name, or "" if it is not known
	Digest string `json:"digest"` // the image's digest, or "" if it is not known
	LoadOutcome
	StorageAmount
	Started time.Time `json:"started"`
	Ended   time.Time `json:"ended,omitzero"`
}

// LoadOutcome is the state of a background fetch, and the reason for it.
type LoadOutcome struct {
	// State is waiting, running, done or failed. A waiting fetch is retried automatically.
	State   string          `json:"state"`
	Why     string          `json:"why"`               // human-readable reason for waiting or failing
	Code    string          `json:"code,omitempty"`    // error code of the API
	Verdict *ledger.Verdict `json:"verdict,omitempty"` // set if the image failed verification
}

// StorageAmount is the download progress of a background fetch.
type StorageAmount struct {
	Done  int64   `json:"done"`  // bytes on this node
	Total int64   `json:"total"` // total bytes to fetch; 0 until the size is known
	Rate  float64 `json:"rate"`  // bytes per second
	Peers int     `json:"peers"` // number of peers sending
}

// FetchAsked asks to fetch an image in the background.
//
// See [Client.AskFetch]. Set Target to a name or a magnet link.
type FetchAsked struct {
	Target string `json:"target"` // a magnet link or a reference, as in a FetchRequest
}

// AskFetch queues a background fetch, and returns once the node has stored the request.
func (c *Client) AskFetch(ctx context.Context, req FetchAsked) (FetchRecord, error) {
	return call(ctx, c, RouteAskFetch, req)
}

// Fetches lists the background fetches, newest first.
func (c *Client) Fetches(ctx context.Context) ([]FetchRecord, error) {
	res, err := call(ctx, c, RouteFetches, None{})
	return res.Fetches, err
}

// StopFetch cancels the background fetch with the given id or target, and removes it from the list.
func (c *Client) StopFetch(ctx context.Context, which string) error {
	return send(ctx, c, RouteStopFetch, IDParams{which})
}
