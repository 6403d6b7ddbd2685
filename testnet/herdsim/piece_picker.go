package main

import (
	"cmp"
	"math/bits"
	"slices"
)

// candidate is a piece that could be requested on a link.
type candidate struct {
	piece   int32
	whole   int32 // sort key: 0 if the piece is partly downloaded, else 1
	avail   int32
	missing int32 // chunks neither received nor requested
}

// view returns the bitset of pieces that the uploader of l has announced.
func (w *simulation) view(l *link) []uint64 {
	if l.shown != nil {
		return l.shown
	}
	return w.nodes[l.up].shown
}

// refill sends requests on link i until its pipeline is full, in the order that anacrolix/torrent uses. It shortlists
// a few pieces (partial ones first, then the rarest, then by index), and sorts them by rarity and then by the node's
// own random order. If steal is true and the link is still idle, it takes over a stalled request from another link.
func (w *simulation) refill(i int32, steal bool) {
	l := &w.links[i]
	d := &w.nodes[l.down]
	if l.dead || d.done > 0 || d.frozen || d.liar || len(l.reqs) >= w.Depth {
		return
	}
	w.candidates(l, d)
	for _, c := range w.picked {
		for k := range w.chunks(c.piece) {
			if len(l.reqs) >= w.Depth {
				return
			}
			if bit := uint64(1) << k; (d.got[c.piece]|d.asked[c.piece])&bit == 0 {
				w.request(i, request{piece: c.piece, chunk: k})
			}
		}
	}
	if steal && len(l.reqs) == 0 {
		w.steal(i)
	}
}

// refillOf requests the missing chunks of a piece that has just become available on link i, up to the link's request
// limit. Unlike refill, it skips all other pieces: if the link had room, they were already requested.
func (w *simulation) refillOf(i, piece int32) {
	l := &w.links[i]
	d := &w.nodes[l.down]
	if l.dead || d.done > 0 || d.frozen || d.liar || has(d.full, piece) {
		return
	}
	for k := range w.chunks(piece) {
		if len(l.reqs) >= w.Depth {
			return
		}
		if bit := uint64(1) << k; (d.got[piece]|d.asked[piece])&bit == 0 {
			w.request(i, request{piece: piece, chunk: k})
		}
	}
}

// candidates sets w.picked to the pieces that node d can request on l, best first.
func (w *simulation) candidates(l *link, d *node) {
	w.picked = w.picked[:0]
	view := w.view(l)
	for k, x := range view {
		for x &^= d.have[k] | d.full[k]; x != 0; x &= x - 1 {
			p := int32(64*k + bits.TrailingZeros64(x))
			begun := d.got[p] | d.asked[p]
			c := candidate{piece: p, whole: 1, avail: int32(d.avail[p]), missing: w.chunks(p) - int32(bits.OnesCount64(begun))}
			if d.got[p] != 0 { // anacrolix/torrent's definition of a partial piece
				c.whole = 0
			}
			w.picked = append(w.picked, c)
		}
	}
	if len(w.picked) < 2 {
		return
	}
	limit := max(2*int32((w.Piece+w.Chunk-1)/w.Chunk), 4*int32(w.Depth))
	w.cut(limit)
	slices.SortFunc(w.picked, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.avail, b.avail), cmp.Compare(d.perm[a.piece], d.perm[b.piece]))
	})
}

// cut truncates w.picked to the highest-priority pieces that together lack at least limit chunks.
func (w *simulation) cut(limit int32) {
	before := func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.whole, b.whole), cmp.Compare(a.avail, b.avail), cmp.Compare(a.piece, b.piece))
	}
	sum := int32(0)
	for k := range w.picked {
		best := k
		for j := k + 1; j < len(w.picked); j++ {
			if before(w.picked[j], w.picked[best]) < 0 {
				best = j
			}
		}
		w.picked[k], w.picked[best] = w.picked[best], w.picked[k]
		if sum += w.picked[k].missing; sum >= limit {
			w.picked = w.picked[:k+1]
			return
		}
	}
}

func (w *simulation) request(i int32, r request) {
	l := &w.links[i]
	d := &w.nodes[l.down]
	r.at = w.now
	l.reqs = append(l.reqs, r)
	d.asked[r.piece] |= 1 << r.chunk
	w.settle(d, r.piece)
	if w.RoundTrip == 0 {
		w.onRequest(i, r)
		return
	}
	w.push(event{at: w.now + w.RoundTrip/2, kind: asks, a: i, piece: r.piece, chunk: r.chunk})
}

// settle updates d.full, which records whether every chunk of piece p is received or requested.
func (w *simulation) settle(d *node, p int32) {
	all := uint64(1)<<w.chunks(p) - 1
	if (d.got[p]|d.asked[p])&all == all {
		d.full[p/64] |= 1 << (p % 64)
	} else {
		d.full[p/64] &^= 1 << (p % 64)
	}
}

// steal moves a request older than stealGrace to the idle link i. It takes the newest such request from the link with
// the longest queue.
func (w *simulation) steal(i int32) {
	l := &w.links[i]
	d := &w.nodes[l.down]
	view := w.view(l)
	var from int32 = -1
	var what request
	for _, j := range d.in {
		o := &w.links[j]
		if j == i || len(o.reqs) == 0 {
			continue
		}
		diff := 1 - (len(o.reqs) - 1)
		if diff > 1 || diff == 1 && l.useful <= o.useful || from >= 0 && len(o.reqs) <= len(w.links[from].reqs) {
			continue
		}
		for _, r := range o.reqs {
			if w.now-r.at >= stealGrace && has(view, r.piece) {
				from, what = j, r
			}
		}
	}
	if from < 0 {
		return
	}
	w.cancel(from, what)
	w.request(i, what)
}

// cancel withdraws the request r from link i. A chunk that is already being sent still arrives.
func (w *simulation) cancel(i int32, r request) {
	l := &w.links[i]
	l.reqs = slices.DeleteFunc(l.reqs, r.same)
	l.queue = slices.DeleteFunc(l.queue, r.same)
	d := &w.nodes[l.down]
	d.asked[r.piece] &^= 1 << r.chunk
	w.settle(d, r.piece)
}

// nudge makes node i send new requests and reassign stalled ones if it has received nothing for nudgeInterval. It
// reschedules itself while the node is downloading.
func (w *simulation) nudge(i int32) {
	d := &w.nodes[i]
	if d.done > 0 || d.frozen || d.liar {
		return
	}
	if w.now-d.last >= nudgeInterval {
		for _, j := range d.in {
			w.refill(j, true)
		}
	}
	w.push(event{at: w.now + nudgeInterval, kind: nudges, a: i})
}
