package swarm

import (
	"slices"
	"sync"
	"time"

	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// Of an update most is here already: the caller copied it into the partial download, and says in
// Job.Missing what is left. The library asks for whole blocks all the same. So its requests to
// peers of ours are cut down to what is missing, and it reads whole blocks again, put together of
// what came and of what is here: see mender. Whoever is asked sees short requests, as BitTorrent
// has them.
//
// Nothing that is here is trusted. When a piece turns out wrong of which some was here, nobody is
// blamed yet, and all of it is asked for; what then is right tells whether the peer lied: see
// blame.

const (
	// maxRangesPerBlock is for how many parts of one block a peer is asked, maxOpenRanges how many requests
	// for parts are open on a connection: nodes let a thousand wait.
	maxRangesPerBlock = 16
	maxOpenRanges     = 768
	// minGap is how many bytes that are here are worth another request, at least.
	minGap = 512
)

// gaps are what a partial download lacks.
type gaps struct {
	mu      sync.Mutex
	missing []Extent
	refetch map[int]bool                   // pieces of which nothing that is here is used any more
	sent    map[blockSender][]blockRequest // what peers sent of blocks that were put together
}

// A blockSender is who sent a part of a block.
type blockSender struct {
	peer string
	requestKey
}

// setMissing notes what is not there of a download whose other bytes were copied into it. What
// lacks something is not hashed before it has all.
func (p *partialStorage) setMissing(missing []Extent) {
	if len(missing) == 0 {
		return
	}
	p.gaps = &gaps{missing: missing, refetch: map[int]bool{}, sent: map[blockSender][]blockRequest{}}
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.states {
		if off, n := p.layout.Extent(i); len(p.gaps.within(off, n)) > 0 {
			p.states[i] = pieceMissing
		}
	}
}

// within are the stretches that are missing between off and off+n.
func (g *gaps) within(off, n int64) (all []Extent) {
	at, _ := slices.BinarySearchFunc(g.missing, off, func(e Extent, off int64) int {
		if e.To <= off {
			return -1
		}
		return 1
	})
	for ; at < len(g.missing) && g.missing[at].From < off+n; at++ {
		all = append(all, Extent{max(g.missing[at].From, off), min(g.missing[at].To, off+n)})
	}
	return all
}

// missingRanges cuts a request for a block at off down to what is missing of it. None: it is to be asked
// for as it is. Of a block that is here whole one byte is asked for, whose answer has it read.
func (g *gaps) missingRanges(a blockRequest, off int64) (parts []blockRequest) {
	g.mu.Lock()
	whole := g.refetch[int(a.piece)]
	g.mu.Unlock()
	if whole {
		return nil
	}
	all := g.within(off, int64(a.n))
	if len(all) == 0 {
		all = []Extent{{off, off + 1}}
	}
	for gap := int64(minGap); ; gap *= 2 {
		joined := all[:1:1]
		for _, e := range all[1:] {
			if last := &joined[len(joined)-1]; e.From-last.To < gap {
				last.To = e.To
			} else {
				joined = append(joined, e)
			}
		}
		if all = joined; len(all) <= maxRangesPerBlock {
			break
		}
	}
	if all[0].To-all[0].From == int64(a.n) {
		return nil
	}
	for _, e := range all {
		parts = append(parts, blockRequest{requestKey{a.piece, a.begin + uint32(e.From-off)}, uint32(e.To - e.From)})
	}
	return parts
}

// markCorrupt notes that a piece was wrong: all of it is to come from peers now.
func (g *gaps) markCorrupt(piece int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refetch[piece] = true
}

// recordSent notes which parts of a block a peer sent; none: all of it.
func (g *gaps) recordSent(from blockSender, parts []blockRequest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if delete(g.sent, from); len(parts) > 0 {
		g.sent[from] = parts
	}
}

// takeSent tells once which parts of a block a peer sent; none: all of it.
func (g *gaps) takeSent(from blockSender) []blockRequest {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	parts := g.sent[from]
	delete(g.sent, from)
	return parts
}

// gaps are those of a torrent that is fetched; nil where it has none.
func (s *Swarm) gapsOf(ih Infohash) (*gaps, *partialStorage) {
	f := s.fetchOf(ih)
	if f == nil {
		return nil, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.partial == nil {
		return nil, nil
	}
	return f.partial.gaps, f.partial
}

// recordVisitorRequest lets the herd know what a visitor asks for.
func recordVisitorRequest(v *superseed.Visitor, a blockRequest, now time.Time) {
	v.Asked(int(a.piece), now)
	if a.n%standardChunk != 0 {
		v.AskedPart(int(a.piece), int64(a.begin)+int64(a.n), now)
	}
}

// credit notes who sent a block that the library took, and gives how much of it came.
func (f *fetch) credit(name string, m *pp.Message) (sent int64) {
	f.mu.Lock()
	p := f.partial
	f.mu.Unlock()
	all := blockRequest{requestKey{uint32(m.Index), uint32(m.Begin)}, uint32(len(m.Piece))}
	parts := []blockRequest{all}
	if p != nil {
		if some := p.gaps.takeSent(blockSender{name, all.requestKey}); len(some) > 0 {
			parts = some
		}
	}
	for _, part := range parts {
		sent += int64(part.n)
	}
	if here := int64(all.n) - sent; here > 0 {
		f.blame.recordReused(int(m.Index), here)
	}
	road := f.connOf(name)
	for _, part := range parts {
		f.blame.received(contribution{peer: name, conn: road, off: int64(part.begin), n: int64(part.n)}, int(m.Index))
	}
	return sent
}
