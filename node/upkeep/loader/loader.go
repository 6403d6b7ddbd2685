// Package loader makes Docker pull the images that a node follows from that node's registry.
//
// Access to Docker is equivalent to root access, so the loader can run as a separate process that does not trust the
// node. It only pulls and removes images named after the registry that it was started with.
//
//	POST /api/v1/loads/next    {"registry":"localhost:5000"} → {"id":"GQ2…","name":"localhost:5000/alice/app:1.0",…}
//	POST /api/v1/loads/report  {"id":"GQ2…","state":"unpacking"}, every few seconds, and at the end "loaded"
package loader

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// retryInterval is the delay after a failed request to the node.
const retryInterval = time.Second

// Config configures [Run].
type Config struct {
	// Registry is the host:port that all loaded image names must start with, as returned by [RegistryName].
	Registry string
	// Find locates the Docker Engine. It is called before each job.
	Find func() (engine.Place, error)
}

// RegistryName returns the host:port at which the local Docker Engine reaches a registry that listens on the given
// address. The registry's configured host names are in hosts.
func RegistryName(listens string, hosts []string) string {
	host, port, err := net.SplitHostPort(listens)
	if err != nil {
		return ""
	}
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "", err == nil && (ip.IsUnspecified() || ip == netip.IPv6Loopback() || host == "127.0.0.1"):
		host = "localhost"
	case err == nil && !ip.IsLoopback() && len(hosts) > 0:
		host = hosts[0]
	}
	return net.JoinHostPort(host, port)
}

// Run polls the node for load jobs and runs them one at a time, until ctx is done.
func Run(ctx context.Context, node api.Loads, cfg Config, log *slog.Logger) {
	lastErr := ""
	for ctx.Err() == nil {
		job, err := node.NextLoad(ctx, api.Loader{Registry: cfg.Registry})
		if err == nil && job.ID != "" {
			err = runAndReport(ctx, node, cfg, job, log)
		}
		if err == nil || ctx.Err() != nil {
			lastErr = ""
			continue
		}
		if err.Error() != lastErr && cfg.Registry != "" {
			log.Warn("cannot ask the node which images to load", "err", err)
		}
		lastErr = err.Error()
		retry.Sleep(ctx, retryInterval)
	}
}

// runAndReport runs a job and reports its progress and result to the node. It stops if the node has cancelled the job.
func runAndReport(ctx context.Context, node api.Loads, cfg Config, job api.LoadJob, log *slog.Logger) error {
	working, stop := context.WithCancel(ctx)
	defer stop()
	began, ended := make(chan struct{}), make(chan api.LoadReport, 1)
	go func() { ended <- runJob(working, cfg, job, func() { close(began) }, log) }()
	var again <-chan time.Time
	for {
		select {
		case report := <-ended:
			if working.Err() != nil {
				return nil // an unfinished job stays in the node's queue
			}
			report.ID = job.ID
			return node.ReportLoad(ctx, report)
		case <-began:
			began = nil
		case <-again:
		}
		if err := node.ReportLoad(working, api.LoadReport{ID: job.ID, State: api.LoadUnpacking}); errors.Is(err, api.ErrNotFound) {
			stop()
		}
		again = time.After(api.LoadReportEvery)
	}
}
