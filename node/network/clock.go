package network

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
)

// openClock starts tracking clock skew. last is the time of the latest database write, which is assumed to be correct.
// A clock set in Config.Now is trusted and not tracked.
func (n *Network) openClock(last time.Time) (err error) {
	n.Clock = clock.Source{Time: n.cfg.Now}
	if n.cfg.Now != nil {
		return nil
	}
	if n.skew, err = clock.Open(n.Store.Storage(), last, n.log); err != nil {
		return fmt.Errorf("reading the saved time: %w", err)
	}
	n.Clock.Tracker = n.skew
	n.onClose(func() error {
		if err := n.skew.Close(); err != nil { // for example, on a full disk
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
func (n *Network) medianPeerTime(ctx context.Context) (time.Time, bool) {
	s, err := n.Peers.Clock(ctx)
	return s.Now.Add(-time.Duration(s.Ahead * float64(time.Second))), err == nil && s.Peers > 0
}

func (n *Network) now() time.Time {
	if n.cfg.Now == nil {
		return time.Now()
	}
	return n.cfg.Now()
}

// SafeNow returns the current time minus possible clock skew. Use it only for expiry, and never sign or show it: after
// a start, it lags by the time for which the node was off.
func (n *Network) SafeNow() time.Time {
	if n.skew == nil {
		return n.now()
	}
	return n.now().Add(-n.skew.Doubt())
}
