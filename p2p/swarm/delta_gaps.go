package swarm

import (
	"io"
	"slices"
	"sync"
	"time"

	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Delta downloads. For an update, the caller copies the reusable data into the partial download and lists the rest in
// Job.Missing. The torrent library still requests whole blocks, so requests to dockchain peers are trimmed to the
// missing ranges, and each block is reassembled from the responses and local data. The peer sees ordinary short
// BitTorrent requests.
//
// Local data is not trusted. If a piece with reused data fails verification, it is fetched in full before any peer is
// blamed; see blame.

const (
	// maxRangesPerBlock limits the range requests for one block, and maxOpenRanges the pending range requests per
	// connection. Peers queue about a thousand.
	maxRangesPerBlock = 16
	maxOpenRanges     = 768
	// minGap is the fewest locally available bytes between two missing ranges for which the ranges are requested
	// separately rather than as one.
	minGap = 512
)

// gaps tracks the byte ranges that must still be downloaded into a file.
type gaps struct {
	mu      sync.Mutex
	missing []swarmdefs.Extent
	refetch map[int]bool                   // pieces to fetch in full, ignoring local data
	sent    map[blockSender][]blockRequest // the ranges that peers sent for reassembled blocks
	used    map[int][]fragment             // the fragments in each unverified piece
	// distrustsFragments is set once a piece with fragments was corrupt, because nobody is banned for them.
	distrustsFragments bool
}

func newGaps(size int64) *gaps {
	return &gaps{
		missing: []swarmdefs.Extent{{To: size}},
		refetch: map[int]bool{},
		sent:    map[blockSender][]blockRequest{},
		used:    map[int][]fragment{},
	}
}

// A blockSender identifies a block and a peer that sent part of it.
type blockSender struct {
	peer string
	requestKey
}

// setMissing sets the ranges that a prefilled download lacks. It marks their pieces as missing, so that they are not
// hashed until complete.
func (p *partialStorage) setMissing(missing []swarmdefs.Extent) {
	if len(missing) == 0 {
		return
	}
	p.gaps.missing = missing
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, state := range p.states {
		lacks := p.gaps.within(p.layout.Extent(i))
		if state == pieceUnknown && len(lacks) > 0 && !p.hasArrived(i, lacks[len(lacks)-1]) {
			p.states[i] = pieceMissing
		}
	}
}

// hasArrived reports whether an earlier fetch has completed a piece. It hashes the piece only if gap holds data.
func (p *partialStorage) hasArrived(piece int, gap swarmdefs.Extent) bool {
	sample := make([]byte, min(gap.To-gap.From, 4<<10))
	if _, err := p.f.ReadAt(sample, gap.From); err != nil || slices.Max(sample) == 0 {
		return false
	}
	off, n := p.layout.Extent(piece)
	_, err := p.layout.Verify(piece, io.NewSectionReader(p.f, off, n))
	return err == nil
}

// without returns all, less the bytes of cut.
func without(all []swarmdefs.Extent, cut swarmdefs.Extent) (rest []swarmdefs.Extent) {
	for _, e := range all {
		if e.From < cut.From {
			rest = append(rest, swarmdefs.Extent{From: e.From, To: min(e.To, cut.From)})
		}
		if e.To > cut.To {
			rest = append(rest, swarmdefs.Extent{From: max(e.From, cut.To), To: e.To})
		}
	}
	return rest
}

// within returns the missing ranges, clipped to [off, off+n).
func (g *gaps) within(off, n int64) (all []swarmdefs.Extent) {
	at, _ := slices.BinarySearchFunc(g.missing, off, func(e swarmdefs.Extent, off int64) int {
		if e.To <= off {
			return -1
		}
		return 1
	})
	for ; at < len(g.missing) && g.missing[at].From < off+n; at++ {
		all = append(all, swarmdefs.Extent{From: max(g.missing[at].From, off), To: min(g.missing[at].To, off+n)})
	}
	return all
}

// missingRanges splits the request for the block at torrent offset off into requests for its missing ranges. It
// returns nil if the whole block must be requested. For a fully local block it requests one byte, whose arrival
// triggers the local read. used is those of the block's fragments on which the requests rely.
func (g *gaps) missingRanges(a blockRequest, off int64, fragments []fragment) (parts []blockRequest, used []fragment) {
	g.mu.Lock()
	whole := g.refetch[int(a.piece)]
	if !g.distrustsFragments {
		used = fragments
	}
	g.mu.Unlock()
	if whole {
		return nil, nil
	}
	all := g.within(off, int64(a.n))
	for _, f := range used {
		from := off + int64(f.begin-a.begin)
		all = without(all, swarmdefs.Extent{From: from, To: from + int64(len(f.data))})
	}
	if len(all) == 0 {
		all = []swarmdefs.Extent{{From: off, To: off + 1}}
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
		return nil, nil
	}
	for _, e := range all {
		parts = append(parts, blockRequest{requestKey{a.piece, a.begin + uint32(e.From-off)}, uint32(e.To - e.From)})
	}
	return parts, used
}

// markCorrupt records that a piece failed verification and must be fetched in full.
func (g *gaps) markCorrupt(piece int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refetch[piece] = true
	g.distrustsFragments = g.distrustsFragments || len(g.used[piece]) > 0
	delete(g.used, piece)
}

// recordSent records which ranges of a block a peer sent. No ranges means the whole block.
func (g *gaps) recordSent(from blockSender, parts []blockRequest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if delete(g.sent, from); len(parts) > 0 {
		g.sent[from] = parts
	}
}

// takeSent returns and forgets the ranges of a block that a peer sent. Nil means the whole block.
func (g *gaps) takeSent(from blockSender) []blockRequest {
	g.mu.Lock()
	defer g.mu.Unlock()
	parts := g.sent[from]
	delete(g.sent, from)
	return parts
}

// gapsOf returns the missing byte ranges and the storage of the torrent's running download. Both are nil without one.
func (s *Swarm) gapsOf(ih metainfo.Infohash) (*gaps, *partialStorage) {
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

// recordVisitorRequest reports a downloader's request to the super-seeding scheduler.
func recordVisitorRequest(v *superseed.Visitor, a blockRequest, now time.Time) {
	v.Asked(int(a.piece), now)
	if a.n%standardChunk != 0 {
		v.AskedPart(int(a.piece), int64(a.begin)+int64(a.n), now)
	}
}

// credit records that the peer called name sent the block in m. It returns how many of the block's bytes came from
// that peer rather than from reused local data.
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
	if reused := int64(all.n) - sent; reused > 0 {
		f.blame.recordReused(int(m.Index), reused)
	}
	sender := f.connOf(name)
	for _, part := range parts {
		f.blame.received(contribution{peer: name, conn: sender, off: int64(part.begin), n: int64(part.n)}, int(m.Index))
	}
	return sent
}
