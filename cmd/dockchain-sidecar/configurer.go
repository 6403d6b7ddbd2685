package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// startTimeout is how long containerd may take to load its containers.
	startTimeout  = 3 * time.Minute
	labelInterval = time.Minute
)

var errNoRuntime = errors.New("containerd does not have the runtime dockchain")

// A configurer adds the runtime for early starts to containerd, and labels the Node while that runtime is loaded.
type configurer struct {
	dropIn interface {
		IsCurrent() (bool, error)
		Write() (undo func() error, err error)
		Remove() error
	}
	containerd interface {
		hasRuntime(context.Context) (bool, error)
		checkRestart() error
		restart() error
	}
	// lease lets one machine of the cluster restart containerd at a time.
	lease interface {
		acquire(context.Context) error
		release(context.Context) error
	}
	// failure gets the reason why the machine cannot be configured.
	failure  io.Writer
	label    func(context.Context, bool) error
	isWanted func(context.Context) (bool, error)
	log      *slog.Logger
}

// run works until ctx ends. It makes one attempt, and stays after a failure, since the kubelet would otherwise have it
// restart containerd again and again.
func (c configurer) run(ctx context.Context) error {
	if err := c.configure(ctx); err == nil {
		c.log.Info("containerd is configured for early starts")
	} else if ctx.Err() == nil {
		c.log.Error("cannot configure containerd; delete this pod to try again", "err", err)
		fmt.Fprint(c.failure, err)
	}
	untilDone(ctx, c.log.With("task", "let the next machine restart containerd"), func() error {
		if _, err := c.containerd.hasRuntime(ctx); err != nil {
			return err // a change that has broken one machine must reach no other
		}
		return c.lease.release(ctx)
	})
	for ; ctx.Err() == nil; retry.Sleep(ctx, labelInterval) {
		if ok, err := c.containerd.hasRuntime(ctx); err == nil {
			c.setLabel(ctx, ok)
		}
	}
	return c.shutDown(context.WithoutCancel(ctx))
}

func (c configurer) setLabel(ctx context.Context, on bool) {
	if err := c.label(ctx, on); err != nil && ctx.Err() == nil {
		c.log.Warn("cannot label the Node; will retry", "err", err)
	}
}

func (c configurer) configure(ctx context.Context) error {
	loaded, err := c.awaitContainerd(ctx)
	if err != nil {
		return err
	}
	if current, err := c.dropIn.IsCurrent(); err != nil || (current && loaded) {
		return err
	}
	if err := c.containerd.checkRestart(); err != nil {
		return err
	}
	c.setLabel(ctx, loaded) // an earlier installation may have left it
	untilDone(ctx, c.log.With("task", "wait for other machines"), func() error { return c.lease.acquire(ctx) })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return c.apply(context.WithoutCancel(ctx))
}

// apply restarts containerd with the drop-in, and takes that back if it fails.
func (c configurer) apply(ctx context.Context) error {
	undo, err := c.dropIn.Write()
	if err != nil {
		return err
	}
	loaded, err := c.restart(ctx)
	if loaded {
		return nil
	}
	if err == nil {
		err = errNoRuntime
	}
	c.log.Warn("taking the change back", "err", err)
	undoErr := undo()
	_, restartErr := c.restart(ctx)
	return errors.Join(err, undoErr, restartErr)
}

func (c configurer) restart(ctx context.Context) (hasRuntime bool, err error) {
	c.log.Info("restarting containerd")
	if err := c.containerd.restart(); err != nil {
		return false, err
	}
	return c.awaitContainerd(ctx)
}

// awaitContainerd waits for the CRI service. systemd reports success also if that has failed to load.
func (c configurer) awaitContainerd(ctx context.Context) (hasRuntime bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		ok, err := c.containerd.hasRuntime(ctx)
		if err == nil || errors.Is(err, errNoCRI) || !retry.Sleep(ctx, probeInterval) {
			return ok, err
		}
	}
}

// shutDown removes the drop-in if no pod will follow. It does not restart containerd, since all machines would do so at
// once, and pods may still use the runtime.
func (c configurer) shutDown(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, shutdownTimeout)
	defer cancel()
	var isLast bool
	untilDone(ctx, c.log.With("task", "read the DaemonSet"), func() error {
		wanted, err := c.isWanted(ctx)
		isLast = err == nil && !wanted
		return err
	})
	if !isLast {
		return nil
	}
	if err := c.dropIn.Remove(); err != nil {
		return fmt.Errorf("restoring containerd's configuration: %w", err)
	}
	c.log.Info("containerd's configuration is restored")
	return nil
}
