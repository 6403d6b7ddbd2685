package lazypull

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// requestWindow is how many bytes a holder is asked for at a time. More would fill a longer link, and have a new read
	// wait longer behind them.
	requestWindow = 2 << 20
	// hedgeDelay is when a piece that a container waits for is asked of a second holder.
	hedgeDelay = time.Second
	// streamIdleTimeout is how long a stream stays open with nothing to ask.
	streamIdleTimeout = 10 * time.Second
	// A holder is left alone for stalledCooldown after it sent nothing, and for corruptCooldown after a wrong piece.
	stalledCooldown, corruptCooldown = 2 * time.Second, time.Hour
	// maxWants bounds the pieces that are wanted ahead.
	maxWants = 2 * maxOrderPieces
)

// wantedPiece is a piece to be taken from a holder.
type wantedPiece struct {
	layer *pendingLayer
	piece int
	done  chan struct{}
	err   error // read after done

	// The taker's mu guards these.
	readers       int // that wait for it
	requestedFrom []peer.ID
	requestedAt   time.Time
	via           peer.ID // the taker to whom a holder referred
	noReferral    bool    // that was in vain
}

func (w *wantedPiece) clearRequest(p peer.ID) {
	w.requestedFrom = slices.DeleteFunc(w.requestedFrom, func(of peer.ID) bool { return of == p })
}

// opFor tells how a peer is to be asked for it now; 0: not at all.
func (w *wantedPiece) opFor(p peer.ID) (kind byte) {
	isLate := w.readers > 0 && time.Since(w.requestedAt) > hedgeDelay
	switch {
	case slices.Contains(w.requestedFrom, p):
		return 0
	case p == w.via && !w.noReferral:
		return opPieceDirect
	case !slices.Contains(w.layer.knownHolders(), p):
		return 0
	case len(w.requestedFrom) == 0 && w.via == "" && !w.noReferral:
		return opPiece
	case isLate || len(w.requestedFrom) == 0 && w.noReferral:
		return opPieceDirect
	}
	return 0
}

// downloader takes pieces from holders in the order in which they are wanted, those first for which a container waits.
type downloader struct {
	s *Starter

	mu              sync.Mutex
	wants           []*wantedPiece
	streams         map[peer.ID]bool // holders with a stream
	cooldown        map[peer.ID]time.Time
	failedReferrals map[peer.ID]time.Time       // by takers to whom holders referred
	lastReceived    map[*pendingLayer]time.Time // when a piece of a layer came last
	changed         chan struct{}
}

func newDownloader(s *Starter) *downloader {
	return &downloader{s: s, streams: map[peer.ID]bool{}, cooldown: map[peer.ID]time.Time{}, failedReferrals: map[peer.ID]time.Time{},
		lastReceived: map[*pendingLayer]time.Time{}, changed: make(chan struct{})}
}

// enqueue queues a piece. Whoever waits for it calls leave afterwards. It is nil if nobody does and the queue is full.
func (t *downloader) enqueue(c *pendingLayer, piece int, waits bool) *wantedPiece {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := t.find(c, piece)
	if w == nil {
		if !waits && len(t.wants) >= maxWants {
			return nil
		}
		w = &wantedPiece{layer: c, piece: piece, done: make(chan struct{})}
		t.wants = append(t.wants, w)
	}
	if waits {
		w.readers++
	}
	t.wake()
	return w
}

// find is nil if a piece is not wanted. The caller holds mu.
func (t *downloader) find(c *pendingLayer, piece int) *wantedPiece {
	if i := slices.IndexFunc(t.wants, func(w *wantedPiece) bool { return w.layer == c && w.piece == piece }); i >= 0 {
		return t.wants[i]
	}
	return nil
}

func (t *downloader) leave(w *wantedPiece) {
	t.mu.Lock()
	defer t.mu.Unlock()
	w.readers--
}

// wake has the streams look for work. The caller holds mu.
func (t *downloader) wake() {
	close(t.changed)
	t.changed = make(chan struct{})
}

// dequeue takes a want off the queue, unless that was done. The caller holds mu.
func (t *downloader) dequeue(w *wantedPiece, err error) {
	if i := slices.Index(t.wants, w); i >= 0 {
		t.wants, w.err = slices.Delete(t.wants, i, i+1), err
		close(w.done)
	}
}

// cancel ends the wants of a layer that is whole, or not read any more. Whoever waits looks into its file.
func (t *downloader) cancel(c *pendingLayer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range slices.Clone(t.wants) {
		if w.layer == c {
			t.dequeue(w, nil)
		}
	}
	delete(t.lastReceived, c)
}

// idleTime is how long no piece of a layer has come.
func (t *downloader) idleTime(c *pendingLayer) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.lastReceived[c])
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

// connectHolders opens streams to the holders of a layer, and reports whether there is any.
func (t *downloader) connectHolders(c *pendingLayer) (some bool) {
	return t.connect(c.knownHolders()...)
}

func (t *downloader) connect(to ...peer.ID) (some bool) {
	var idle []peer.ID
	t.mu.Lock()
	for _, p := range to {
		if !t.streams[p] && time.Now().After(t.cooldown[p]) {
			t.streams[p], idle = true, append(idle, p)
			delete(t.cooldown, p)
		}
		some = some || t.streams[p]
	}
	t.mu.Unlock()
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	for _, p := range idle {
		t.s.spawn(func() { t.runPeer(p) })
	}
	return some
}

// runPeer takes pieces from one holder, until there is nothing to do or it fails.
func (t *downloader) runPeer(p peer.ID) {
	err := t.downloadFrom(p)
	if err != nil && t.s.ctx.Err() == nil {
		t.s.log.Debug("a holder does not give a piece", "peer", p, "err", err)
	}
	isLiar := errors.Is(err, errdefs.ErrMalformed)
	if isLiar {
		t.s.log.Info("peer sent wrong bytes", "peer", p)
		t.s.deps.Peers.Penalize(p, reputation.BadPiece)
		t.s.deps.Swarm.Ban(p.String())
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.streams, p)
	if isLiar {
		t.cooldown[p] = time.Now().Add(corruptCooldown)
	} else if err != nil {
		t.cooldown[p] = time.Now().Add(stalledCooldown)
	}
	for _, w := range t.wants {
		if w.clearRequest(p); w.via == p {
			t.failReferral(w)
		}
	}
	t.wake()
}

func (t *downloader) downloadFrom(p peer.ID) error {
	c, err := t.s.openStream(t.s.ctx, p)
	if err != nil {
		return err
	}
	defer c.Close()
	var asked []*wantedPiece
	for busy := time.Now(); time.Since(busy) < streamIdleTimeout; {
		more, questions, changed := t.next(p, asked)
		if err := c.send(questions...); err != nil {
			return err
		}
		if asked = append(asked, more...); len(asked) == 0 {
			select {
			case <-changed:
			case <-time.After(hedgeDelay / 4):
			case <-t.s.ctx.Done():
				return nil
			}
			continue
		}
		if err := t.receive(p, c, asked[0]); err != nil {
			return err
		}
		asked, busy = asked[1:], time.Now()
	}
	return nil
}

// next chooses what else to ask a holder for. Pieces that containers wait for are not held back by the window.
func (t *downloader) next(p peer.ID, asked []*wantedPiece) (more []*wantedPiece, questions []request, changed <-chan struct{}) {
	room := int64(requestWindow)
	for _, w := range asked {
		room -= w.layer.layout.PieceLength
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, waits := range []bool{true, false} {
		for _, w := range t.wants {
			if room <= 0 && (!waits || room <= -4*requestWindow) {
				break
			}
			if kind := w.opFor(p); kind != 0 && waits == (w.readers > 0) {
				if p != w.via && time.Since(t.lastReceived[w.layer]) > hedgeDelay { // else the holder is as slow
					t.failReferral(w)
				}
				w.requestedFrom, w.requestedAt = append(w.requestedFrom, p), time.Now()
				questions = append(questions, request{kind, w.layer.blob(), uint32(w.piece)})
				more, room = append(more, w), room-w.layer.layout.PieceLength
			}
		}
	}
	return more, questions, t.changed
}

func (t *downloader) receive(p peer.ID, c *stream, w *wantedPiece) error {
	began := time.Now()
	_, n := w.layer.layout.Extent(w.piece)
	b, err := c.receive(int(n))
	if r, ok := errors.AsType[referral](err); ok && t.followReferral(p, w, r.to) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := w.layer.layout.Verify(w.piece, bytes.NewReader(b)); err != nil || int64(len(b)) != n {
		return fmt.Errorf("%w: piece %d of %s is wrong", errdefs.ErrMalformed, w.piece, w.layer.digest)
	}
	t.s.deps.Peers.Reward(p, n, time.Since(began))
	err = t.s.writePiece(w.layer, w.piece, b)
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.Contains(t.wants, w) {
		t.lastReceived[w.layer] = time.Now()
	}
	t.dequeue(w, err)
	return nil
}
