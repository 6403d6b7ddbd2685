// Package loader has Docker pull the images that a node follows, from that node's own registry.
//
// Access to Docker equals root. So the loader can run apart from the node, and then does not trust it: it pulls
// and removes only names under the one registry that it was started with.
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
	"github.com/dockchains/dockchain/node/engine"
)

// retryInterval is how soon a node that did not answer is asked again.
const retryInterval = time.Second

// Config says where a loader works.
type Config struct {
	// Registry is the host:port that the names of all its images begin with, as [RegistryName] gives it.
	Registry string
	// Find finds the Engine, before each job.
	Find func() (engine.Place, error)
}

// RegistryName is the name under which Docker on this machine reaches a registry that listens on an address. hosts
// are the registry's other names.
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

// Run does the node's jobs, one at a time, until ctx ends.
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

// runAndReport does a job and reports it. It stops if the node no longer wants it.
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
				return nil // it stays in the node's queue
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
