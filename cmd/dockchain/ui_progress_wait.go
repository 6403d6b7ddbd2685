package main

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

// waitMessage says what goes on that cannot be counted, and has done so for a while.
type waitMessage func(since time.Duration) string

// stepWaitMessage says it of a step without bytes.
func stepWaitMessage(p api.Progress) string {
	doing := map[string]string{
		"find": "looking for", "import": "reading", "hash": "hashing", "verify": "verifying", "announce": "announcing",
		"load": "loading", "export": "writing", "index": "indexing", "look": "looking for unneeded files", "remove": "removing",
	}[p.Step]
	if doing == "" {
		doing = p.Step
	}
	if p.Item != "" {
		doing += " " + shortItem(p.Item)
	}
	return doing
}

// elapsedMessage says a text, and for how long already.
func elapsedMessage(text string) waitMessage {
	return func(since time.Duration) string {
		if since < time.Second {
			return text
		}
		return text + ", " + formatElapsed(since)
	}
}

// showWait shows a line for that in the place of the one before.
func (b *progressBars) showWait(w waitMessage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hideWait()
	began := time.Now()
	line := decor.Any(func(decor.Statistics) string {
		since := time.Since(began)
		return sanitize(w(since))
	})
	b.waitBar = b.container.New(0, mpb.SpinnerStyle().PositionLeft(), mpb.BarWidth(2), mpb.AppendDecorators(line))
}

// hideWait takes the line away as soon as there is something to count.
func (b *progressBars) hideWait() {
	if b.waitBar != nil {
		b.waitBar.Abort(true)
		b.waitBar = nil
	}
}

// peerSearchMessage says of a fetch whom the node asks, and for how long it will. The returned stop ends the
// questions that this takes.
func peerSearchMessage(ctx context.Context, c *api.Client, target string, timeout time.Duration) (w waitMessage, stop func()) {
	ctx, stop = context.WithCancel(ctx)
	var peers atomic.Int64
	peers.Store(-1)
	go func() {
		for {
			if s, err := c.Status(ctx); err == nil {
				peers.Store(int64(s.Peers))
			}
			if !retry.Sleep(ctx, 2*time.Second) {
				return
			}
		}
	}()
	return func(since time.Duration) string {
		left := timeout - since.Truncate(time.Second)
		n := int(peers.Load())
		switch {
		case since < time.Second || left <= 0 || n < 0:
			return "looking for " + shortItem(target)
		case n == 0:
			return "no peers yet; looking for some, for " + formatElapsed(left) + " more"
		}
		return "nobody has it yet; asking " + plural(n, "peer") + " for " + formatElapsed(left) + " more"
	}, stop
}
