package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

// followJournal prints what comes until it is interrupted, also after the node was started again.
func followJournal(ctx context.Context, g *global, c *api.Client, req api.JournalRequest, number int) error {
	list, next, err := tailJournal(ctx, c, req, number)
	if err != nil {
		return err
	}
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
	// shutdownTimeout is how long a node may go on answering that gave up a question because it ends.
	shutdownTimeout = 4
)

// retryAfterRestart asks a node once more that was restarted meanwhile.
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
			if gone == nil && n == shutdownTimeout {
				// It seems to have been there all the time. But a restart can fit between two looks.
				if unnoticed || !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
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
