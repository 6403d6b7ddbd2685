package swarm

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxFragments and maxFragmentBytes limit a fragmentCache.
const (
	maxFragments     = 1024
	maxFragmentBytes = 8 << 20
)

// A fragment is a received part of a block whose transfer was interrupted.
type fragment struct {
	from peerAddr
	requestKey
	data []byte
}

// A fragmentCache keeps the newest fragments, also between fetches, so that only the rest of their blocks is requested.
// They stay in memory, because in the file they could overwrite what another peer has sent.
type fragmentCache struct {
	mu  sync.Mutex
	all []fragment // the oldest first
}

// add stores a copy of data.
func (c *fragmentCache) add(from peerAddr, at requestKey, data []byte) {
	if len(data) < minGap {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, fragment{from, at, bytes.Clone(data)})
	size := 0
	for i, f := range slices.Backward(c.all) {
		size += len(f.data)
		if size > maxFragmentBytes || len(c.all)-i > maxFragments {
			c.all = slices.Delete(c.all, 0, i+1)
			return
		}
	}
}

// within returns the fragments of block a, clipped to it.
func (c *fragmentCache) within(ih metainfo.Infohash, a blockRequest) (found []fragment) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.all {
		from, to := max(f.begin, a.begin), min(f.begin+uint32(len(f.data)), a.begin+a.n)
		if f.piece == a.piece && f.from.ih == ih && from < to {
			found = append(found, fragment{f.from, requestKey{a.piece, from}, f.data[from-f.begin : to-f.begin]})
		}
	}
	return found
}

func (c *fragmentCache) forget(ih metainfo.Infohash, piece int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = slices.DeleteFunc(c.all, func(f fragment) bool { return int(f.piece) == piece && f.from.ih == ih })
}

// An incomingBlock is the block that a connection is reading.
type incomingBlock struct {
	requestKey
	isRequested bool
	received    int
	data        []byte // the received bytes, if the block takes several reads
}

// copyIncomplete copies the end of b, which was just read, if it belongs to a block that is still incomplete.
func (w *wireConn) copyIncomplete(b []byte) {
	in := &w.incoming
	if w.in.skip == 0 || !in.isRequested || w.flow.account.isFast() {
		*in = incomingBlock{}
		return
	}
	in.data = append(in.data, b[len(b)-(in.received-len(in.data)):]...)
}

// isFast reports whether the peer sends so much, and so quickly, that copying blocks costs more than losing one.
func (a *peerAccount) isFast() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.verified >= 64*nodeChunk && time.Duration(a.blockTime.Load()) < slowBlock
}

// saveFragments keeps what a broken connection has received of incomplete blocks.
func (w *wireConn) saveFragments() {
	w.s.fragments.add(w.addr, w.incoming.requestKey, w.incoming.data)
	w.incoming = incomingBlock{}
	w.delta.mu.Lock()
	defer w.delta.mu.Unlock()
	for _, o := range w.delta.blocks {
		w.delta.saveRanges(o)
	}
}

// saveRanges keeps the ranges that have arrived of a block that this connection will not complete.
func (m *deltaReader) saveRanges(o *deltaBlock) {
	for i, part := range o.answered {
		data := o.bufferFor(part)
		if o == m.part && i == len(o.answered)-1 {
			data = data[:len(data)-len(m.fill)]
		}
		m.w.s.fragments.add(m.w.addr, part.requestKey, data)
	}
	o.answered = nil
}

// recordFragments records that fragments went into a piece.
func (g *gaps) recordFragments(piece int, used []fragment) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(used) > 0 {
		g.used[piece] = append(g.used[piece], used...)
	}
}

// creditFragments credits the senders of a verified piece's fragments with at most limit bytes, and returns the sum.
func (p *partialStorage) creditFragments(piece int, limit int64) (sum int64) {
	p.gaps.mu.Lock()
	used := p.gaps.used[piece]
	delete(p.gaps.used, piece)
	p.gaps.mu.Unlock()
	for _, f := range used {
		n := min(int64(len(f.data)), limit-sum)
		p.blame.addCredit(f.from.peer, n)
		sum += n
	}
	return sum
}
