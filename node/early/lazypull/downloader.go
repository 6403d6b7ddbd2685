package lazypull

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// requestWindow limits the bytes of outstanding requests per peer. A larger window would suit high-latency links,
	// but a container's new read would queue longer.
	requestWindow = 2 << 20
	// hedgeDelay is how long a container waits for a piece before it is also requested from a second peer.
	hedgeDelay = time.Second
	// streamIdleTimeout is how long a stream for downloading layer pieces from a peer stays open without requests.
	streamIdleTimeout = 10 * time.Second
	// A peer is avoided for stalledCooldown after it fails to respond, and for corruptCooldown after a corrupt piece.
	stalledCooldown, corruptCooldown = 2 * time.Second, time.Hour
	// maxWants limits the layer pieces that are queued for download before any container has read them.
	maxWants = 2 * maxOrderPieces
)

// wantedPiece is a layer piece in the download queue.
type wantedPiece struct {
	layer    *pendingLayer
	piece    int
	done     chan struct{}
	err      error         // why the download failed; valid once done is closed
	askPeers chan struct{} // closed when mayAskPeers is set

	// The downloader's mu guards these.
	readers       int // number of reads waiting for the piece
	requestedFrom []peer.ID
	requestedAt   time.Time
	via           peer.ID // the peer to which the request for this piece was redirected
	noReferral    bool    // a redirect of this request to another peer failed or was ignored

	mayAskPeers       bool
	needsRun, isInRun bool // see range_queue.go
	runEnded          time.Time
}

func (w *wantedPiece) clearRequest(p peer.ID) {
	w.requestedFrom = slices.DeleteFunc(w.requestedFrom, func(of peer.ID) bool { return of == p })
}

// opFor returns the request kind with which to ask p for piece w now: opPiece, which p may redirect to another peer,
// or opPieceDirect, which it may not. It returns 0 if p should not be asked.
func (w *wantedPiece) opFor(p peer.ID) (kind byte) {
	isLate := w.readers > 0 && time.Since(w.requestedAt) > hedgeDelay
	switch {
	case !w.mayAskPeers, slices.Contains(w.requestedFrom, p):
		return 0
	case p == w.via && !w.noReferral:
		return opPieceDirect
	case !slices.Contains(w.layer.knownHolders(), p):
		return 0
	case len(w.requestedFrom) == 0 && w.via == "" && !w.noReferral:
		return opPiece
	case isLate || (len(w.requestedFrom) == 0 && w.noReferral):
		return opPieceDirect
	}
	return 0
}

// A downloader queues the pieces of layers. Those that a container is waiting for come first. It reads them from their
// blobs where it can (range_queue.go), and requests the others from peers.
type downloader struct {
	s *Starter

	mu              sync.Mutex
	wants           []*wantedPiece
	runs            int              // how many are under way
	streams         map[peer.ID]bool // peers with an open stream
	cooldown        map[peer.ID]time.Time
	failedReferrals map[peer.ID]time.Time       // when a redirect to each peer last failed
	lastReceived    map[*pendingLayer]time.Time // when each layer last received data
	changed         chan struct{}
}

func newDownloader(s *Starter) *downloader {
	return &downloader{
		s:               s,
		streams:         map[peer.ID]bool{},
		cooldown:        map[peer.ID]time.Time{},
		failedReferrals: map[peer.ID]time.Time{},
		lastReceived:    map[*pendingLayer]time.Time{},
		changed:         make(chan struct{}),
	}
}

// enqueue queues a piece of layer c that no reader waits for yet. It returns nil if the queue is full.
func (d *downloader) enqueue(c *pendingLayer, piece int) *wantedPiece {
	d.mu.Lock()
	defer d.mu.Unlock()
	w := d.find(c, piece)
	if w == nil && len(d.wants) < maxWants {
		w = d.newWant(c, piece)
		d.wants = append(d.wants, w)
		d.wake()
	}
	return w
}

// enqueueRead queues a piece of layer c for a reader, who must call leave when it stops waiting. The pieces ahead go
// before the others that nobody waits for.
func (d *downloader) enqueueRead(c *pendingLayer, piece int, ahead []int) *wantedPiece {
	d.mu.Lock()
	defer d.mu.Unlock()
	read := d.find(c, piece)
	if read == nil {
		read = d.newWant(c, piece)
		d.wants = append(d.wants, read)
	}
	read.readers++
	for _, piece := range slices.Backward(ahead) {
		w := d.find(c, piece)
		if w == nil && len(d.wants) >= maxWants {
			continue
		}
		if w == nil {
			w = d.newWant(c, piece)
		}
		d.wants = slices.Insert(slices.DeleteFunc(d.wants, func(other *wantedPiece) bool { return other == w }), 0, w)
	}
	d.wake()
	return read
}

// find returns a queued piece, or nil. The caller holds mu.
func (d *downloader) find(c *pendingLayer, piece int) *wantedPiece {
	if i := slices.IndexFunc(d.wants, func(w *wantedPiece) bool { return w.layer == c && w.piece == piece }); i >= 0 {
		return d.wants[i]
	}
	return nil
}

func (d *downloader) leave(w *wantedPiece) {
	d.mu.Lock()
	defer d.mu.Unlock()
	w.readers--
}

// wake makes the stream goroutines check the queue again. The caller holds mu.
func (d *downloader) wake() {
	close(d.changed)
	d.changed = make(chan struct{})
}

// dequeue removes w from the queue, if it is still there, and wakes its readers. The caller holds mu.
func (d *downloader) dequeue(w *wantedPiece, err error) {
	if i := slices.Index(d.wants, w); i >= 0 {
		d.wants, w.err = slices.Delete(d.wants, i, i+1), err
		close(w.done)
	}
}

// cancel dequeues the pieces of a layer that is complete or unused. Waiting readers then check the layer's file.
func (d *downloader) cancel(c *pendingLayer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, w := range slices.Clone(d.wants) {
		if w.layer == c {
			d.dequeue(w, nil)
		}
	}
	delete(d.lastReceived, c)
}

// idleTime returns the time since a piece of c last arrived.
func (d *downloader) idleTime(c *pendingLayer) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Since(d.lastReceived[c])
}

func (c *pendingLayer) addHolders(found []peer.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range found {
		c.holders = append(slices.DeleteFunc(c.holders, func(known peer.ID) bool { return known == p }), p)
	}
	c.holders = c.holders[max(0, len(c.holders)-2*maxHolders):]
}

func (c *pendingLayer) knownHolders() []peer.ID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.holders)
}

// connectHolders opens streams to the peers that have layer c. It reports whether any stream is open or opening.
func (d *downloader) connectHolders(c *pendingLayer) (some bool) {
	return d.connect(c.knownHolders()...)
}

func (d *downloader) connect(to ...peer.ID) (some bool) {
	var idle []peer.ID
	d.mu.Lock()
	for _, p := range to {
		if !d.streams[p] && time.Now().After(d.cooldown[p]) {
			d.streams[p], idle = true, append(idle, p)
			delete(d.cooldown, p)
		}
		some = some || d.streams[p]
	}
	d.mu.Unlock()
	d.s.mu.Lock()
	defer d.s.mu.Unlock()
	for _, p := range idle {
		d.s.spawn(func() { d.runPeer(p) })
	}
	return some
}

// runPeer downloads from p until the stream is idle or fails. It bans p for a malformed response.
func (d *downloader) runPeer(p peer.ID) {
	err := d.downloadFrom(p)
	if err != nil && d.s.ctx.Err() == nil {
		d.s.log.Debug("cannot download a piece from a peer", "peer", p, "err", err)
	}
	malformed := errors.Is(err, api.ErrMalformed)
	if malformed {
		d.s.log.Info("peer sent wrong bytes", "peer", p)
		d.s.deps.Peers.Penalize(p, reputation.BadPiece)
		d.s.deps.Swarm.Ban(p.String())
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.streams, p)
	if malformed {
		d.cooldown[p] = time.Now().Add(corruptCooldown)
	} else if err != nil {
		d.cooldown[p] = time.Now().Add(stalledCooldown)
	}
	for _, w := range d.wants {
		if w.clearRequest(p); w.via == p {
			d.failReferral(w)
		}
	}
	d.wake()
}

// downloadFrom sends p each request as soon as it is due, while another goroutine receives the responses.
func (d *downloader) downloadFrom(p peer.ID) error {
	c, err := d.s.openStream(d.s.ctx, p)
	if err != nil {
		return err
	}
	due, received := make(chan *wantedPiece, maxWants), make(chan error, maxWants)
	var receiver sync.WaitGroup
	defer receiver.Wait()
	defer close(due)
	defer c.Close()
	receiver.Go(func() {
		for w := range due {
			err := d.receive(p, c, w)
			if received <- err; err != nil {
				return
			}
		}
	})

	var asked []*wantedPiece
	for busy := time.Now(); len(asked) > 0 || time.Since(busy) < streamIdleTimeout; {
		more, requests, changed := d.next(p, asked)
		if err := c.send(requests...); err != nil {
			return err
		}
		for _, w := range more {
			due <- w
		}
		asked = append(asked, more...)
		select {
		case err := <-received:
			if err != nil {
				return err
			}
			asked, busy = asked[1:], time.Now()
		case <-changed:
		case <-time.After(hedgeDelay / 4):
		case <-d.s.ctx.Done():
			return nil
		}
	}
	return nil
}

// next chooses more queued pieces to request from p, and returns them with their requests. asked holds the pieces that
// p has yet to send. The outstanding bytes stay within requestWindow, except for pieces that a container is waiting
// for. changed is closed when the queue next changes.
func (d *downloader) next(
	p peer.ID, asked []*wantedPiece,
) (more []*wantedPiece, requests []request, changed <-chan struct{}) {
	window := int64(requestWindow)
	for _, w := range asked {
		window -= w.layer.layout.PieceLength
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, waits := range []bool{true, false} {
		for _, w := range d.wants {
			if window <= 0 && (!waits || window <= -4*requestWindow) {
				break
			}
			if kind := w.opFor(p); kind != 0 && waits == (w.readers > 0) {
				if p != w.via && time.Since(d.lastReceived[w.layer]) > hedgeDelay { // only if the layer has stalled
					d.failReferral(w)
				}
				w.requestedFrom, w.requestedAt = append(w.requestedFrom, p), time.Now()
				requests = append(requests, request{kind, blobOf(w.layer.Mount), uint32(w.piece)})
				more, window = append(more, w), window-w.layer.layout.PieceLength
			}
		}
	}
	return more, requests, d.changed
}

func (d *downloader) receive(p peer.ID, c *stream, w *wantedPiece) error {
	began := time.Now()
	_, n := w.layer.layout.Extent(w.piece)
	b, err := c.receive(int(n))
	if r, ok := errors.AsType[referral](err); ok && d.followReferral(p, w, r.to) {
		return nil
	}
	if errors.Is(err, errNotAvailable) { // it may still serve other layers
		d.dropHolder(p, w)
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := w.layer.layout.Verify(w.piece, bytes.NewReader(b)); err != nil || int64(len(b)) != n {
		if w.layer.claim != nil && p != w.layer.claimant { // the claim may be false, and p right
			return fmt.Errorf("piece %d of %s does not match the claim", w.piece, w.layer.digest)
		}
		return fmt.Errorf("%w: piece %d of %s is wrong", api.ErrMalformed, w.piece, w.layer.digest)
	}
	d.s.deps.Peers.Reward(p, n, time.Since(began))
	d.markReceived(w.layer)
	d.deliver(w, b)
	return nil
}

// markReceived records that data has arrived for the queued pieces of c.
func (d *downloader) markReceived(c *pendingLayer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.ContainsFunc(d.wants, func(w *wantedPiece) bool { return w.layer == c }) {
		d.lastReceived[c] = time.Now()
	}
}

// deliver writes the verified piece b, unless it is no longer wanted, and wakes its readers.
func (d *downloader) deliver(w *wantedPiece, b []byte) {
	select {
	case <-w.done:
		return
	default:
	}
	err := d.s.writePiece(w.layer, w.piece, b)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dequeue(w, err)
	d.wake()
}

// dropHolder stops asking p for the layer of w, until a search finds p again.
func (d *downloader) dropHolder(p peer.ID, w *wantedPiece) {
	w.layer.mu.Lock()
	w.layer.holders = slices.DeleteFunc(w.layer.holders, func(holder peer.ID) bool { return holder == p })
	w.layer.mu.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	if w.clearRequest(p); w.via == p {
		d.failReferral(w)
	}
	d.wake()
}
