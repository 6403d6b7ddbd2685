package early

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// window is how many bytes a holder is asked for at a time. More would fill a longer link, and have a new read
	// wait longer behind them.
	window = 2 << 20
	// lateAfter is when a piece that a container waits for is asked of a second holder.
	lateAfter = time.Second
	// idleFor is how long a stream stays open with nothing to ask.
	idleFor = 10 * time.Second
	// A holder is left alone for silentRest after it sent nothing, and for liarRest after a wrong piece.
	silentRest, liarRest = 2 * time.Second, time.Hour
	// maxWants bounds the pieces that are wanted ahead.
	maxWants = 2 * maxPlaces
)

// want is a piece to be taken from a holder.
type want struct {
	layer *coming
	piece int
	done  chan struct{}
	err   error // read after done

	// The taker's mu guards these.
	readers int // that wait for it
	askedOf []peer.ID
	asked   time.Time
	via     peer.ID // the taker to whom a holder referred
	insists bool    // that was in vain
}

func (w *want) notAskedOf(p peer.ID) {
	w.askedOf = slices.DeleteFunc(w.askedOf, func(of peer.ID) bool { return of == p })
}

// mayAsk tells how a peer is to be asked for it now; 0: not at all.
func (w *want) mayAsk(p peer.ID) (kind byte) {
	isLate := w.readers > 0 && time.Since(w.asked) > lateAfter
	switch {
	case slices.Contains(w.askedOf, p):
		return 0
	case p == w.via && !w.insists:
		return askPieceOfYou
	case !slices.Contains(w.layer.knownHolders(), p):
		return 0
	case len(w.askedOf) == 0 && w.via == "" && !w.insists:
		return askPiece
	case isLate || len(w.askedOf) == 0 && w.insists:
		return askPieceOfYou
	}
	return 0
}

// taker takes pieces from holders in the order in which they are wanted, those first for which a container waits.
type taker struct {
	s *Starter

	mu      sync.Mutex
	wants   []*want
	links   map[peer.ID]bool // holders with a stream
	resting map[peer.ID]time.Time
	letDown map[peer.ID]time.Time // by takers to whom holders referred
	heard   map[*coming]time.Time // when a piece of a layer came last
	changed chan struct{}
}

func newTaker(s *Starter) *taker {
	return &taker{s: s, links: map[peer.ID]bool{}, resting: map[peer.ID]time.Time{}, letDown: map[peer.ID]time.Time{},
		heard: map[*coming]time.Time{}, changed: make(chan struct{})}
}

// want queues a piece. Whoever waits for it calls leave afterwards. It is nil if nobody does and the queue is full.
func (t *taker) want(c *coming, piece int, waits bool) *want {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := t.find(c, piece)
	if w == nil {
		if !waits && len(t.wants) >= maxWants {
			return nil
		}
		w = &want{layer: c, piece: piece, done: make(chan struct{})}
		t.wants = append(t.wants, w)
	}
	if waits {
		w.readers++
	}
	t.wake()
	return w
}

// find is nil if a piece is not wanted. The caller holds mu.
func (t *taker) find(c *coming, piece int) *want {
	if i := slices.IndexFunc(t.wants, func(w *want) bool { return w.layer == c && w.piece == piece }); i >= 0 {
		return t.wants[i]
	}
	return nil
}

func (t *taker) leave(w *want) {
	t.mu.Lock()
	defer t.mu.Unlock()
	w.readers--
}

// wake has the streams look for work. The caller holds mu.
func (t *taker) wake() {
	close(t.changed)
	t.changed = make(chan struct{})
}

// end takes a want off the queue, unless that was done. The caller holds mu.
func (t *taker) end(w *want, err error) {
	if i := slices.Index(t.wants, w); i >= 0 {
		t.wants, w.err = slices.Delete(t.wants, i, i+1), err
		close(w.done)
	}
}

// cancel ends the wants of a layer that is whole, or not read any more. Whoever waits looks into its file.
func (t *taker) cancel(c *coming) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range slices.Clone(t.wants) {
		if w.layer == c {
			t.end(w, nil)
		}
	}
	delete(t.heard, c)
}

// silentFor is how long no piece of a layer has come.
func (t *taker) silentFor(c *coming) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.heard[c])
}

func (c *coming) addHolders(found []peer.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range found {
		c.holders = append(slices.DeleteFunc(c.holders, func(known peer.ID) bool { return known == p }), p)
	}
	c.holders = c.holders[max(0, len(c.holders)-2*maxHolders):]
}

func (c *coming) knownHolders() []peer.ID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.holders)
}

// engage opens streams to the holders of a layer, and reports whether there is any.
func (t *taker) engage(c *coming) (some bool) { return t.link(c.knownHolders()...) }

func (t *taker) link(to ...peer.ID) (some bool) {
	var idle []peer.ID
	t.mu.Lock()
	for _, p := range to {
		if !t.links[p] && time.Now().After(t.resting[p]) {
			t.links[p], idle = true, append(idle, p)
			delete(t.resting, p)
		}
		some = some || t.links[p]
	}
	t.mu.Unlock()
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	for _, p := range idle {
		t.s.begin(func() { t.work(p) })
	}
	return some
}

// work takes pieces from one holder, until there is nothing to do or it fails.
func (t *taker) work(p peer.ID) {
	err := t.take(p)
	if err != nil && t.s.ctx.Err() == nil {
		t.s.log.Debug("a holder does not give a piece", "peer", p, "err", err)
	}
	isLiar := errors.Is(err, problem.ErrGarbage)
	if isLiar {
		t.s.log.Info("peer sent wrong bytes", "peer", p)
		t.s.Peers.Blame(p, reputation.BadPiece)
		t.s.swarm.Ban(p.String())
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.links, p)
	if isLiar {
		t.resting[p] = time.Now().Add(liarRest)
	} else if err != nil {
		t.resting[p] = time.Now().Add(silentRest)
	}
	for _, w := range t.wants {
		if w.notAskedOf(p); w.via == p {
			t.giveUpOn(w)
		}
	}
	t.wake()
}

func (t *taker) take(p peer.ID) error {
	c, err := t.s.open(t.s.ctx, p)
	if err != nil {
		return err
	}
	defer c.Close()
	var asked []*want
	for busy := time.Now(); time.Since(busy) < idleFor; {
		more, questions, changed := t.next(p, asked)
		if err := c.ask(questions...); err != nil {
			return err
		}
		if asked = append(asked, more...); len(asked) == 0 {
			select {
			case <-changed:
			case <-time.After(lateAfter / 4):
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
func (t *taker) next(p peer.ID, asked []*want) (more []*want, questions []question, changed <-chan struct{}) {
	room := int64(window)
	for _, w := range asked {
		room -= w.layer.layout.PieceLength
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, waits := range []bool{true, false} {
		for _, w := range t.wants {
			if room <= 0 && (!waits || room <= -4*window) {
				break
			}
			if kind := w.mayAsk(p); kind != 0 && waits == (w.readers > 0) {
				if p != w.via && time.Since(t.heard[w.layer]) > lateAfter { // else the holder is as slow
					t.giveUpOn(w)
				}
				w.askedOf, w.asked = append(w.askedOf, p), time.Now()
				questions = append(questions, question{kind, w.layer.blob(), uint32(w.piece)})
				more, room = append(more, w), room-w.layer.layout.PieceLength
			}
		}
	}
	return more, questions, t.changed
}

func (t *taker) receive(p peer.ID, c *stream, w *want) error {
	began := time.Now()
	_, n := w.layer.layout.Extent(w.piece)
	b, err := c.answer(int(n))
	if r, ok := errors.AsType[referral](err); ok && t.follow(p, w, r.to) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := w.layer.layout.Verify(w.piece, bytes.NewReader(b)); err != nil || int64(len(b)) != n {
		return fmt.Errorf("%w: piece %d of %s is wrong", problem.ErrGarbage, w.piece, w.layer.digest)
	}
	t.s.Peers.Praise(p, n, time.Since(began))
	err = t.s.writePiece(w.layer, w.piece, b)
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.Contains(t.wants, w) {
		t.heard[w.layer] = time.Now()
	}
	t.end(w, err)
	return nil
}
