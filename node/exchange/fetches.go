package exchange

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Types for downloading images and exporting them.
type (
	Engine       = fetch.Engine
	Exporter     = fetch.Exporter
	FetchRequest = fetch.FetchRequest
	Fetched      = fetch.Fetched
	Loading      = fetch.Loading
	Source       = fetch.Source
)

// The status record and the request of a background fetch.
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

// ErrManyFetches means that the queue of background fetches is full.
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

// Fetch resolves the target to a release, validates it and downloads the missing content. It then validates the
// release against the content, and seeds and announces the image. An image of an upstream registry comes from the
// peers that share it.
func (x *Exchange) Fetch(ctx context.Context, req FetchRequest, report func(Progress)) (Fetched, error) {
	s := x.services()
	got, err := s.Pulls.Fetch(ctx, req, pull.Options{
		Interactive: true,
		Progress:    report,
		OnFetched:   s.Donor.Forget, // a requested image no longer counts as donated space
	})
	if err == nil {
		got.SignedBy = s.Approver.SignedBy(ctx, got.Ref, digest.Digest(got.Digest))
	}
	return got, err
}
