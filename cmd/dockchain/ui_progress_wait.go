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

// A waitMessage returns the status text for a step without measurable progress, given the elapsed time.
type waitMessage func(since time.Duration) string

// stepWaitMessage describes a step that has no byte count, such as "verifying NAME".
func stepWaitMessage(p api.Progress) string {
	doing := map[string]string{
		"find": "looking for", "import": "reading", "hash": "hashing", "verify": "verifying", "announce": "announcing",
		"upload": "uploading",
		"load":   "loading", "export": "writing", "index": "indexing", "look": "looking for unneeded files", "remove": "removing",
	}[p.Step]
	if doing == "" {
		doing = p.Step
	}
	if p.Item != "" {
		doing += " " + shortItem(p.Item)
	}
	return doing
}

// elapsedMessage returns a waitMessage that shows text and, after the first second, the elapsed time.
func elapsedMessage(text string) waitMessage {
	return func(since time.Duration) string {
		if since < time.Second {
			return text
		}
		return text + ", " + formatElapsed(since)
	}
}

// showWait shows a spinner with the message w, replacing any previous one.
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

// hideWait removes the spinner line, if any. The caller must hold b.mu.
func (b *progressBars) hideWait() {
	if b.waitBar != nil {
		b.waitBar.Abort(true)
		b.waitBar = nil
	}
}

// peerSearchMessage returns a waitMessage for a fetch that shows the peer count and the time until timeout. It polls
// the node's status until stop is called.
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
