package node

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
)

// openClock starts tracking clock skew. last is the time of the latest database write, which is assumed to be correct.
// A clock set in Config.Now is trusted and not tracked.
func (n *Node) openClock(last time.Time) (err error) {
	if n.cfg.Now != nil {
		return nil
	}
	if n.clock, err = clock.Open(n.store.Storage(), last, n.log); err != nil {
		return fmt.Errorf("reading the saved time: %w", err)
	}
	n.onClose(func() error {
		if err := n.clock.Close(); err != nil { // for example, on a full disk
			n.log.Debug("cannot save the current time", "err", err)
		}
		return nil
	})
	return nil
}

// lastWritten returns the latest modification time of the entries in dir, or the zero time if there are none.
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

// medianPeerTime returns the median of the connected peers' clocks. It reports false if no peer responded.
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

// safeNow returns the current time minus possible clock skew. Use it only for expiry, and never sign or show it: after
// a start, it lags by the time for which the node was off.
func (n *Node) safeNow() time.Time {
	if n.clock == nil {
		return n.now()
	}
	return n.now().Add(-n.clock.Doubt())
}
