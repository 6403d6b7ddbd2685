package lazypull

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// Every firstAnchors-th anchor is fetched at once, which is at most 0.2 % of the blob.
	firstAnchors = 16
	// anchorBatch is how many windows are requested together.
	anchorBatch = 8
	// While containers wait for reads, the other anchors take one part in anchorShare of the time.
	anchorShare = 30
	// windowPause is how long no window of a layer is requested after all its holders have failed.
	windowPause = 15 * time.Second
)

// keepAnchors saves the points of layers and downloads their anchors. Each round halves the gaps between those.
func (s *Starter) keepAnchors(ctx context.Context, layers []*pendingLayer) {
	layers = slices.DeleteFunc(slices.Clone(layers), func(c *pendingLayer) bool { return c.points == nil })
	for _, c := range layers {
		if c.points.saved == 0 {
			s.saveRecord(c, c.points.response)
		}
	}
	for len(layers) > 0 && ctx.Err() == nil {
		for step := firstAnchors; step > 0; step /= 2 {
			for _, c := range layers {
				s.fetchAnchors(ctx, c, step)
			}
		}
		layers = slices.DeleteFunc(layers, func(c *pendingLayer) bool {
			return len(c.points.missingAnchors(1)) == 0 || !s.isPending(c)
		})
		retry.Sleep(ctx, windowPause)
	}
}

// missingAnchors returns those of every step-th anchor whose windows have not arrived.
func (r *resumePoints) missingAnchors(step int) (missing []int) {
	for i := 0; i < len(r.anchors); i += step {
		if _, ok := r.window(r.anchors[i]); !ok {
			missing = append(missing, r.anchors[i])
		}
	}
	return missing
}

func (s *Starter) fetchAnchors(ctx context.Context, c *pendingLayer, step int) {
	for batch := range slices.Chunk(c.points.missingAnchors(step), anchorBatch) {
		if step < firstAnchors {
			wait := max(anchorShare*c.points.batchTime, headStart)
			if c.claim == nil { // no registry stands in for a release's holders, so its reads need no anchors
				wait = time.Hour
			}
			pause, cancel := context.WithTimeout(ctx, wait)
			_, done := s.deps.ReadPriority.Acquire(pause, blobOf(c.Mount), func() {})
			done()
			cancel()
		}
		if !s.isPending(c) {
			return
		}
		began := time.Now()
		windows, err := s.fetchWindows(ctx, c, batch)
		if err != nil {
			return
		}
		for i, point := range batch {
			c.points.addWindow(point, windows[i])
			s.saveRecord(c, append(binary.BigEndian.AppendUint32(nil, uint32(point)), windows[i]...))
		}
		c.points.batchTime = time.Since(began)
	}
}

// fetchWindows gets the windows of some points of c from the first holder that sends them.
func (s *Starter) fetchWindows(ctx context.Context, c *pendingLayer, points []int) ([][]byte, error) {
	r := c.points
	r.mu.Lock()
	isPaused := time.Since(r.failedAt) < windowPause
	r.mu.Unlock()
	if isPaused {
		return nil, errNotAvailable
	}
	for _, holder := range c.knownHolders() {
		if windows, err := s.fetchWindowsFrom(ctx, holder, c, points); err == nil || ctx.Err() != nil {
			return windows, err
		}
		c.addHolders([]peer.ID{holder}) // as the last
	}
	s.refreshHolders(c)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failedAt = time.Now()
	return nil, errNotAvailable
}

func (s *Starter) fetchWindowsFrom(ctx context.Context, holder peer.ID, c *pendingLayer, points []int) ([][]byte, error) {
	stream, err := s.openStream(ctx, holder)
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	var requests []request
	for _, point := range points {
		requests = append(requests, request{opWindow, blobOf(c.Mount), uint32(point)})
	}
	if err := stream.send(requests...); err != nil {
		return nil, err
	}
	var windows [][]byte
	for _, point := range points {
		b, err := stream.receive(8 + gzipat.WindowSize)
		if err != nil {
			return nil, err
		}
		if p := c.points.Points[point]; len(b) != 8+p.Length || binary.BigEndian.Uint64(b) != uint64(p.Out) {
			return nil, api.ErrNotFound // this holder has chosen other points
		}
		windows = append(windows, b[8:])
	}
	return windows, nil
}
