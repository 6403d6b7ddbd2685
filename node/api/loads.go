package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Loader describes a program that calls [Client.NextLoad] to get images to load into Docker. Set Registry to the
// host:port at which that Docker reaches the node's registry.
//
// See [retention.Loader] for its fields.
type Loader = retention.Loader

// LoadJob is the result of [Client.NextLoad]. It tells a loader program which image to load into Docker.
//
// See [retention.LoadJob] for its fields.
type LoadJob = retention.LoadJob

// LoadReport tells the node the progress or result of a [LoadJob], through [Client.ReportLoad]. Set ID to the job's ID,
// and State to how far the job has come.
//
// See [retention.LoadReport] for its fields.
type LoadReport = retention.LoadReport

// Types for loading the images of followed repositories into Docker.
type (
	InDocker    = retention.InDocker
	LoadProblem = retention.LoadProblem
	LoadLayer   = retention.LoadLayer
	Loaded      = retention.Loaded
)

// States of loading an image into Docker, as used in [InDocker] and [LoadReport].
const (
	LoadWaiting   = retention.LoadWaiting
	LoadUnpacking = retention.LoadUnpacking
	LoadDone      = retention.LoadDone
	LoadRemoved   = retention.LoadRemoved
	LoadRefused   = retention.LoadRefused
	LoadNoRoom    = retention.LoadNoRoom
	LoadFailed    = retention.LoadFailed
	LoadNoEngine  = retention.LoadNoEngine
)

// LoadReportEvery is how often the program that loads an image into Docker tells the node that the load is still in
// progress.
const LoadReportEvery = retention.LoadReportInterval

// Loads is the queue of images to load into Docker. [Client] implements it.
type Loads interface {
	NextLoad(context.Context, Loader) (LoadJob, error)
	ReportLoad(context.Context, LoadReport) error
}

// NextLoad waits for the next image that the caller should load into Docker. by holds the address at which that Docker
// reaches the node's registry. NextLoad returns an empty job if the long poll times out.
func (c *Client) NextLoad(ctx context.Context, by Loader) (LoadJob, error) {
	var job LoadJob
	err := c.call(ctx, http.MethodPost, "loads/next", by, &job)
	return job, err
}

// ReportLoad reports a load job's progress. It returns ErrNotFound if the job was cancelled.
func (c *Client) ReportLoad(ctx context.Context, r LoadReport) error {
	return c.call(ctx, http.MethodPost, "loads/report", r, nil)
}
