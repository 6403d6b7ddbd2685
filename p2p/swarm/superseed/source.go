package superseed

import (
	"slices"
	"time"
)

const (
	// soloQueueTime sets how many pieces a lone downloader requests from a seeder in advance: as many as arrive in
	// this time plus a round trip. sharedQueueTime applies when there are other downloaders. It is shorter, because
	// they may end up requesting the same pieces.
	soloQueueTime   = time.Second
	sharedQueueTime = 300 * time.Millisecond
	// spareQueueTime limits requests for pieces that are assigned to other downloaders: only as many are queued as
	// arrive in this time. It replaces sharedQueueTime for those pieces.
	spareQueueTime = 100 * time.Millisecond
	// Bounds on the bytes that a sole downloader queues at a source. minLongSoloCredit replaces minSoloCredit after
	// longSoloThreshold without other downloaders.
	minSoloCredit     = 512 << 10
	minLongSoloCredit = 8 << 20
	longSoloThreshold = 3 * time.Second
	maxSoloCredit     = 64 << 20
)

// A Source is a connection to a standard BitTorrent seeder whose pieces are revealed to the local torrent library one
// by one.
type Source struct {
	s         *Share
	notify    func(piece int)
	revealed  bitset
	pending   map[int]*inFlightPiece
	unsent    int64 // bytes of pending pieces not yet received
	rate      rateMeter
	received  int64         // total bytes received from this seeder
	newBytes  int64         // bytes received since pieces were last chosen for requests
	roundTrip time.Duration // minimum time from revealing a piece to its first byte
	left      bool
}

type inFlightPiece struct {
	revealedAt time.Time
	received   int64
}

// Open adds a connection to a standard BitTorrent seeder. tell is called for each piece to request from it. tell runs
// inside Share, Source and Fellow methods, and must not call them.
func (s *Share) Open(now time.Time, tell func(piece int)) *Source {
	src := &Source{s: s, notify: tell, revealed: newBitset(s.shape.Pieces), pending: map[int]*inFlightPiece{}}
	s.sources = append(s.sources, src)
	src.fill(now)
	return src
}

// Received records n bytes of a piece from the source.
func (src *Source) Received(piece int, n int64, now time.Time) {
	if src.left {
		return
	}
	src.rate.add(n, now)
	src.received += n
	if c := src.pending[piece]; c != nil {
		if d := now.Sub(c.revealedAt); c.received == 0 && (src.roundTrip == 0 || d < src.roundTrip) {
			src.roundTrip = max(d, time.Microsecond)
		}
		before := max(src.s.shape.length(piece)-c.received, 0)
		c.received += n
		src.unsent -= before - max(src.s.shape.length(piece)-c.received, 0)
	}
	if src.newBytes += n; src.newBytes >= src.s.shape.PieceLength/4 || src.unsent == 0 {
		src.fill(now)
	}
}

// Leave removes the source and reassigns its pending pieces.
func (src *Source) Leave(now time.Time) {
	s := src.s
	i := slices.Index(s.sources, src)
	if i < 0 {
		return
	}
	src.left = true
	s.sources = slices.Delete(s.sources, i, i+1)
	for p := range src.pending {
		src.drop(p)
	}
	for _, other := range s.sources {
		other.fill(now)
	}
}

func (src *Source) drop(piece int) {
	if c := src.pending[piece]; c != nil {
		src.unsent -= max(src.s.shape.length(piece)-c.received, 0)
		src.s.requested[piece]--
		delete(src.pending, piece)
	}
}

func (src *Source) reveal(piece int, now time.Time) {
	if src.revealed.has(piece) {
		return
	}
	src.revealed.add(piece)
	src.pending[piece] = &inFlightPiece{revealedAt: now}
	src.s.requested[piece]++
	src.unsent += src.s.shape.length(piece)
	src.notify(piece)
}

// credit returns two limits on the bytes pending at this seeder. Pieces that are assigned to this node and that no
// other downloader has are requested up to the limit own, and the rest up to the limit other. Each limit has a minimum
// and grows with the download rate. It does not grow past the bytes received so far, because many seeders start with a
// burst that overstates their rate.
func (src *Source) credit(now time.Time) (own, other int64) {
	s := src.s
	rate := src.rate.perSecond(now)
	trip := min(src.roundTrip, maxRoundTrip)
	part := func(d time.Duration, least, most int64) int64 {
		return max(min(int64(rate*d.Seconds()), src.received, most), least)
	}
	if len(s.fellows) == 0 {
		least := int64(minSoloCredit)
		if now.Sub(s.soloSince) > longSoloThreshold {
			least = minLongSoloCredit
		}
		own = part(soloQueueTime+trip, max(least, 2*s.shape.PieceLength), maxSoloCredit)
		return own, own
	}
	return part(sharedQueueTime+trip, 2*s.shape.PieceLength, maxCredit), part(spareQueueTime+trip, s.shape.PieceLength/2, maxCredit)
}

// fill selects more pieces to request from this seeder, until the pending bytes reach the limit returned by
// src.credit.
func (src *Source) fill(now time.Time) {
	s := src.s
	src.newBytes = 0
	if src.left || s.have.len() == s.shape.Pieces {
		return
	}
	own, other := src.credit(now)
	for src.unsent < max(own, other) {
		p, w := s.next(func(p int) bool { return !src.revealed.has(p) && s.requested[p] == 0 })
		if p < 0 {
			p, w = s.next(func(p int) bool { return !src.revealed.has(p) })
		}
		if p < 0 || (w > 0 && src.unsent >= other) {
			return
		}
		s.cursor = (p + 1) % s.shape.Pieces
		src.reveal(p, now)
	}
}
