package mounts

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
)

// drainTimeout limits how long a stop waits for arriving layers. The chart's pod has the same grace period.
const drainTimeout = 30 * time.Minute

// abandonTimeout is the part of drainTimeout that is left for abandonArrivals.
const abandonTimeout = 30 * time.Second

// drain waits until no layer needs the service any more. It gives up if the node is down, as during a shutdown.
func (s *service) drain(ctx context.Context) {
	if !s.hasArrivals() {
		return
	}
	s.log.Info("waiting for arriving images; a second signal stops at once, and their reads then fail")
	_ = notify(fmt.Sprint("EXTEND_TIMEOUT_USEC=", drainTimeout.Microseconds())) // fails without systemd
	ctx, cancel := context.WithTimeout(ctx, drainTimeout-abandonTimeout)
	defer cancel()
	for nodeSeen := time.Now(); s.hasArrivals() && time.Since(nodeSeen) < s.ReadTimeout; {
		if conn, err := net.Dial("unix", s.Socket); err == nil {
			nodeSeen, _ = time.Now(), conn.Close()
		}
		if !retry.Sleep(ctx, pollInterval) {
			return
		}
	}
}

// hasArrivals reports whether a layer is still downloading, or containerd is about to get its blob.
func (s *service) hasArrivals() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hasLayer(func(l *layer) bool {
		return (l.pieces != nil && !l.unplanned && !l.stranded) || (!l.Delivered && l.settleErr == nil && l.canSettle())
	})
}

// abandonArrivals removes the images whose layers containerd still lacks.
func (s *service) abandonArrivals(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, abandonTimeout)
	defer cancel()
	for _, l := range s.copyLayers((*layer).isOwed) {
		s.removeImages(ctx, l)
	}
}

// storeConns gives the FUSE connections to systemd, so that reads wait for the next process.
func (s *service) storeConns() error {
	var g errgroup.Group
	for _, l := range s.layers {
		if l.pieces != nil {
			g.Go(func() error {
				if err := l.server.pause(); err != nil {
					return err
				}
				return notify("FDSTORE=1\nFDNAME="+connPrefix+l.ID, int(l.server.conn.Fd()))
			})
		}
	}
	return g.Wait()
}

// resumeConns serves the connections of the previous process, and closes those that no layer needs.
func (s *service) resumeConns(conns map[string]*os.File) {
	for id, conn := range conns {
		if l := s.layers[id]; l != nil && isMounted(l.mountPoint(s.Dir)) {
			if p, err := s.openPieces(l); err == nil { // mount reports the error
				l.mounted, l.pieces, l.server = true, p, serveTar(conn, l.Size, p.readAt)
				continue
			}
		}
		_ = conn.Close() // its reads fail
	}
}
