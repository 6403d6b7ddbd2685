package lazypull

import (
	"context"
	"sync"
	"time"
)

// This file decides which queued pieces are read from their layer's blob, and when.

const (
	// maxRunBytes limits the pieces of one run, in bytes of the tar.
	maxRunBytes = 2 << 20
	// No run starts ahead of the reads while maxRuns are under way, or runWindow bytes of tars. Runs that a container
	// waits for may double that number.
	maxRuns, runWindow = 6, 2 * maxRunBytes
	// crowdShare is the part of a layer that nodes which start together may relay as pieces, and so download twice.
	crowdShare = 12
	// For a release, that part is at least releaseCrowdBytes of the tar, because its holder may be far away.
	releaseCrowdBytes = 128 << 20
)

// A run is a sequence of adjacent pieces that come from one range of a blob.
type run []*wantedPiece

// newWant chooses the way on which a piece arrives. The caller holds mu.
func (d *downloader) newWant(c *pendingLayer, piece int) *wantedPiece {
	w := &wantedPiece{layer: c, piece: piece, done: make(chan struct{}), askPeers: make(chan struct{})}
	if c.crowdPieces > 0 {
		c.crowdPieces--
	} else {
		w.needsRun = c.points != nil
	}
	if !w.needsRun {
		w.allowPeers()
	}
	return w
}

// allowPeers lets the piece itself be requested from peers. The caller holds the downloader's mu.
func (w *wantedPiece) allowPeers() {
	if !w.mayAskPeers {
		w.mayAskPeers = true
		close(w.askPeers)
	}
}

// tryAllWays lets a late piece come both from peers and from the blob.
func (d *downloader) tryAllWays(w *wantedPiece) {
	d.mu.Lock()
	defer d.mu.Unlock()
	w.allowPeers()
	w.layer.crowdPieces = 0
	w.needsRun = !w.isInRun && w.layer.points != nil && time.Since(w.runEnded) > stalledCooldown
	d.wake()
}

// awaitRun waits for as long as w depends on its blob alone, and bytes of that keep coming.
func (d *downloader) awaitRun(ctx context.Context, w *wantedPiece) (isDone bool) {
	for idle := time.Duration(0); idle < holdersTimeout; idle = d.idleTime(w.layer) {
		select {
		case <-w.done:
			return true
		case <-w.askPeers:
			return false
		case <-ctx.Done():
			return false
		case <-time.After(holdersTimeout - idle):
		}
	}
	return false
}

// readRuns starts runs until the Starter stops.
func (d *downloader) readRuns() {
	var wg sync.WaitGroup
	defer wg.Wait()
	for d.s.ctx.Err() == nil {
		r, changed := d.nextRun()
		if r != nil {
			wg.Go(func() { d.endRun(r, d.s.readRun(r)) })
			continue
		}
		select {
		case <-changed:
		case <-d.s.ctx.Done():
		}
	}
}

// nextRun returns the run to start now, or nil. changed is closed when the queue next changes.
func (d *downloader) nextRun() (_ run, changed <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var first *wantedPiece
	var underWay int64
	for _, w := range d.wants {
		if w.isInRun {
			underWay += w.layer.layout.PieceLength
		} else if w.needsRun && (first == nil || (first.readers == 0 && w.readers > 0)) {
			first = w
		}
	}
	if first == nil || d.runs >= 2*maxRuns || (first.readers == 0 && (d.runs >= maxRuns || underWay >= runWindow)) {
		return nil, d.changed
	}
	r := d.runAround(first)
	for _, w := range r {
		w.needsRun, w.isInRun = false, true
	}
	d.runs++
	return r, d.changed
}

// runAround returns w with its queued neighbours. A piece that a container waits for stays first. The caller holds mu.
func (d *downloader) runAround(w *wantedPiece) run {
	r := run{w}
	for int64(len(r))*w.layer.layout.PieceLength < maxRunBytes {
		if next := d.find(w.layer, r[len(r)-1].piece+1); next != nil && next.needsRun {
			r = append(r, next)
		} else if before := d.find(w.layer, r[0].piece-1); before != nil && before.needsRun && w.readers == 0 {
			r = append(run{before}, r...)
		} else {
			break
		}
	}
	return r
}

// endRun leaves the pieces that r has not brought to the peers.
func (d *downloader) endRun(r run, err error) {
	if err != nil && d.s.ctx.Err() == nil {
		d.s.log.Debug("cannot read pieces from a layer's blob", "digest", blobOf(r[0].layer.Mount), "err", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, w := range r {
		w.isInRun, w.runEnded = false, time.Now()
		if err != nil {
			w.allowPeers()
		}
	}
	d.runs--
	d.wake()
}
