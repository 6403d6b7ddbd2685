package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/retention"
)

// Images that somebody asked for and does not wait for.
type (
	FetchRecord = retention.Record
	FetchAsked  = retention.Request
)

// States of a FetchRecord.
const (
	FetchWaiting = retention.Waiting
	FetchRunning = retention.Running
	FetchDone    = retention.Done
	FetchFailed  = retention.Failed
)

// ErrManyFetches: there are as many as there may be.
var ErrManyFetches = errdefs.ErrManyFetches

// AskFetch has an image fetched, whoever waits for it, and after a restart too.
func (x *Exchange) AskFetch(ctx context.Context, req FetchAsked) (FetchRecord, error) {
	return x.services().Fetches.AskFetch(ctx, req)
}

// Fetches lists these, the newest first.
func (x *Exchange) Fetches(ctx context.Context) ([]FetchRecord, error) {
	return x.services().Fetches.Fetches(ctx)
}

// StopFetch ends one, by its id or target, and takes it off the list.
func (x *Exchange) StopFetch(ctx context.Context, which string) error {
	return x.services().Fetches.StopFetch(ctx, which)
}
