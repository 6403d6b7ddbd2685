package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// joinTimeout is how long a taint stays for want of members. A cluster's first machine has none.
const joinTimeout = 15 * time.Second

// A taintRemover removes the start-up taint whenever it appears, as when a kubelet registers its machine again.
type taintRemover struct {
	await, remove func(context.Context) error
	ready         func() bool // containerd pulls through the node
	joined        func(context.Context) bool
	log           *slog.Logger
}

func (t taintRemover) run(ctx context.Context) {
	for ; ctx.Err() == nil; retry.Sleep(ctx, time.Second) {
		untilDone(ctx, t.log, func() error {
			if err := t.await(ctx); err != nil {
				return err
			}
			if err := t.awaitNode(ctx); err != nil {
				return err
			}
			return t.remove(ctx)
		})
	}
}

// awaitNode waits until the node is ready, and has either found a member or been ready for joinTimeout.
func (t taintRemover) awaitNode(ctx context.Context) error {
	for since := time.Now(); ctx.Err() == nil; retry.Sleep(ctx, probeInterval) {
		if !t.ready() {
			since = time.Now()
		} else if time.Since(since) >= joinTimeout || t.joined(ctx) {
			return nil
		}
	}
	return ctx.Err()
}
