package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

// followJournal prints the latest container events that match req, and then new ones until ctx ends. number is how
// many past events to print. It survives node restarts.
func followJournal(ctx context.Context, g *global, c *api.Client, req api.JournalRequest, number int) error {
	tail, err := tailJournal(ctx, c, req, number)
	if err != nil {
		return err
	}
	notePeriod(g.ui, "", tail.Period)
	list, next := tail.Entries, tail.Next
	for header := true; ; header = false {
		if err := g.ui.printMore(journalView(g.ui, list), header); err != nil {
			return err
		}
		req.From, req.Limit, req.Wait = &next, 1000, longPollTimeout
		err := g.retryAfterRestart(ctx, c, func() error {
			page, err := c.JournalEntries(ctx, req)
			if err == nil {
				list, next = page.Entries, page.Next
			}
			return err
		})
		if err != nil {
			return err
		}
	}
}

const (
	reconnectInterval = 500 * time.Millisecond
	// shutdownPolls is how many times, reconnectInterval apart, to check whether a node has gone down after it aborted
	// a request. A node that is shutting down may keep responding for that long.
	shutdownPolls = 4
)

// retryAfterRestart calls ask. If ask fails because the node is restarting, it waits for the node and retries.
func (g *global) retryAfterRestart(ctx context.Context, c *api.Client, ask func() error) error {
	for unnoticed := false; ; {
		err := ask()
		if err == nil || ctx.Err() != nil {
			return err
		}
		away := false
		for n := 0; ; n++ {
			_, gone := c.Version(ctx)
			if gone != nil && !away {
				away = true
				g.ui.note("dockchain: the node does not answer; waiting until it does")
			}
			if gone == nil && away {
				unnoticed = false
				break
			}
			if gone == nil && n == shutdownPolls {
				// The node never appeared to be down, but a restart can fit between two polls. Retry once after an
				// EOF.
				if unnoticed || (!errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)) {
					return err
				}
				unnoticed = true
				break
			}
			if !retry.Sleep(ctx, reconnectInterval) {
				return err
			}
		}
	}
}
