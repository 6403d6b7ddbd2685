package exchange

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/retention"
)

// Fetching and exporting images.
type (
	Engine       = images.Engine
	Exporter     = images.Exporter
	FetchRequest = images.FetchRequest
	Fetched      = images.Fetched
	Loading      = images.Loading
	Source       = images.Source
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

// AskFetch queues a background fetch, which survives a restart.
func (x *Exchange) AskFetch(ctx context.Context, req FetchAsked) (FetchRecord, error) {
	return x.services().Fetches.AskFetch(ctx, req)
}

// Fetches lists the background fetches, newest first.
func (x *Exchange) Fetches(ctx context.Context) ([]FetchRecord, error) {
	return x.services().Fetches.Fetches(ctx)
}

// StopFetch cancels and removes a background fetch, by ID or target.
func (x *Exchange) StopFetch(ctx context.Context, which string) error {
	return x.services().Fetches.StopFetch(ctx, which)
}

// Fetch finds a release of the target, asks for its verdict, fetches what is
// missing of its content, asks for the verdict again now that the bytes are here,
// and then holds the image: seeds and announces it. An image of another registry comes from
// whoever shares it.
func (x *Exchange) Fetch(ctx context.Context, req FetchRequest, report func(Progress)) (Fetched, error) {
	s := x.services()
	got, err := s.Pulls.Fetch(ctx, req, pull.Options{
		Interactive: true,
		Progress:    report,
		OnFetched:   s.Donor.Forget, // the user wants the image, so it is no longer a donation
	})
	if err == nil {
		got.SignedBy = s.Approver.SignedBy(ctx, got.Ref, digest.Digest(got.Digest))
	}
	return got, err
}
