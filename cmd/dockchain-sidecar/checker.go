package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api/podcheck"
)

// checkAttempts is how often a check may fail before that is reported. A containerd that starts refuses pulls.
const checkAttempts = 4

var checkBackoff = retry.Backoff{Min: time.Second, Max: time.Minute}

// A checker has containerd pull the check image: once after each start of containerd, and again while that fails.
type checker struct {
	containerd interface {
		instance() time.Time
		checkPull(context.Context) error
	}
	listed atomic.Bool // the node answers, and is in hosts.toml
	result atomic.Pointer[checkResult]
}

type checkResult struct{ err error }

func (c *checker) run(ctx context.Context) {
	var (
		instance, due time.Time
		passed        bool
		failures      int
	)
	for retry.Sleep(ctx, probeInterval) {
		if now := c.containerd.instance(); !now.Equal(instance) && !now.IsZero() {
			instance, due, passed, failures = now, time.Time{}, false, 0
		}
		if passed || !c.listed.Load() || time.Now().Before(due) {
			continue
		}
		err := c.containerd.checkPull(ctx)
		if err != nil && !c.listed.Load() {
			continue // the node's fault
		}
		passed, due, failures = err == nil, time.Now().Add(checkBackoff.Delay(failures)), failures+1
		if passed || errors.Is(err, errIgnored) || failures >= checkAttempts {
			c.result.Store(&checkResult{err})
		}
	}
}

// runTest pulls the check image. It retries for half a minute, since the node's pod may still be starting.
func runTest(ctx context.Context, o options, _ apiServer, log *slog.Logger) error {
	for began := time.Now(); ; {
		err := criClient(o.socket).checkPull(ctx)
		if err == nil {
			log.Info("containerd pulled an image through the node", "image", podcheck.Image, "machine", o.nodeName)
			return nil
		}
		if time.Since(began) > 30*time.Second || !retry.Sleep(ctx, 2*time.Second) {
			return fmt.Errorf("on %s: %w; dockchain status --site shows the fix", o.nodeName, err)
		}
	}
}
