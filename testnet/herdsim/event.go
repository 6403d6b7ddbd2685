package main

import (
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// kind is the type of a simulation event. It determines the meaning of event.a and event.b.
type kind uint8

const (
	arrives  kind = iota // node a joins
	connects             // nodes a and b connect
	asks                 // a request reaches the uploader of link a
	sends                // node a has finished sending a chunk on link b
	delivers             // a chunk arrives on link a
	verifies             // node a verifies a piece
	shows                // the peers of node a learn that it has a piece
	tells                // the seeder's announcement of a piece arrives on link a
	ticks                // the seeder's periodic timer fires
	nudges               // node a checks for stalled requests
	freezes              // node a stops responding
)

type event struct {
	at           time.Duration
	kind         kind
	a, b         int32
	piece, chunk int32
}

// heap is a 4-ary min-heap of events, ordered by time.
type heap []event

func (w *simulation) push(e event) {
	h := append(w.events, e)
	i := len(h) - 1
	for i > 0 {
		p := (i - 1) / 4
		if h[p].at <= e.at {
			break
		}
		h[i] = h[p]
		i = p
	}
	h[i] = e
	w.events = h
}

func (hp *heap) pop() (event, bool) {
	h := *hp
	if len(h) == 0 {
		return event{}, false
	}
	top, last := h[0], h[len(h)-1]
	h = h[:len(h)-1]
	*hp = h
	if len(h) == 0 {
		return top, true
	}
	i := 0
	for {
		c := 4*i + 1
		if c >= len(h) {
			break
		}
		least := c
		for k := c + 1; k < min(c+4, len(h)); k++ {
			if h[k].at < h[least].at {
				least = k
			}
		}
		if h[least].at >= last.at {
			break
		}
		h[i] = h[least]
		i = least
	}
	h[i] = last
	return top, true
}

func (w *simulation) handle(e event) {
	switch e.kind {
	case arrives:
		w.arrive(e.a)
	case connects:
		w.link(e.a, e.b)
		w.link(e.b, e.a)
	case asks:
		w.onRequest(e.a, request{piece: e.piece, chunk: e.chunk})
	case sends:
		w.sentChunk(e.a, e.b, request{piece: e.piece, chunk: e.chunk})
	case delivers:
		w.deliver(e.a, request{piece: e.piece, chunk: e.chunk})
	case verifies:
		w.verify(e.a, e.piece)
	case shows:
		w.announce(e.a, e.piece)
	case tells:
		w.onAnnounce(e.a, e.piece)
	case ticks:
		w.seeder.Tick(w.clock())
		w.push(event{at: w.now + superseed.TickEvery, kind: ticks})
	case nudges:
		w.nudge(e.a)
	case freezes:
		w.nodes[e.a].frozen = true
	}
}
