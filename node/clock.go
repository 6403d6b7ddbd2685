package node

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/dockchains/dockchain/node/internal/clock"
)

// openClock finds out how far the clock can be relied on, which was right when something was written last.
// One that was given is always right.
func (n *Node) openClock(last time.Time) (err error) {
	if n.cfg.Now != nil {
		return nil
	}
	if n.clock, err = clock.Open(n.store.Storage(), last, n.log); err != nil {
		return fmt.Errorf("reading the saved time: %w", err)
	}
	n.onClose(func() error {
		if err := n.clock.Close(); err != nil { // as on a full disk
			n.log.Debug("the time is not written down", "err", err)
		}
		return nil
	})
	return nil
}

// lastWritten is when something was written in a directory, zero where there is nothing.
func lastWritten(dir string) (last time.Time) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return last
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}

// medianPeerTime is what the clocks of connected peers say, in the middle.
func (n *Node) medianPeerTime(ctx context.Context) (time.Time, bool) {
	s, err := n.services.Peers.Clock(ctx)
	return s.Now.Add(-time.Duration(s.Ahead * float64(time.Second))), err == nil && s.Peers > 0
}

func (n *Node) now() time.Time {
	if n.cfg.Now == nil {
		return time.Now()
	}
	return n.cfg.Now()
}

// safeNow is a time that has come for certain, by which things are old.
func (n *Node) safeNow() time.Time {
	if n.clock == nil {
		return n.now()
	}
	return n.now().Add(-n.clock.Doubt())
}
