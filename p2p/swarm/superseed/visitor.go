package superseed

import (
	"slices"
	"time"
)

// A Visitor is a downloader connected to a Seeder.
type Visitor struct {
	s        *Seeder
	notify   func(piece int)
	has      bitset // pieces that the downloader claims to have
	revealed bitset // pieces revealed to the downloader
	pending  map[int]*pendingPiece
	unsent   int64 // bytes offered to the downloader but not yet sent
	sent     int64 // total bytes sent to the downloader
	served   int   // number of the downloader's announced pieces that came from this seeder

	progress        time.Time     // when the downloader last got data or announced a piece
	roundTrip       time.Duration // minimum time from revealing a piece to its request
	stalled         bool          // the downloader ignored the pieces offered to it for stallTimeout
	readPos         int           // the piece that the remote reader waits for, or -1
	waitingSince    time.Time     // when the downloader began to wait for its next piece
	revealedAll     bool          // all pieces were offered, as the downloader was receiving nothing
	left            bool
	exclusive       int // pieces that only this downloader claims to have
	exclusiveAtJoin int // pieces that only this downloader had when the latest downloader joined
}

// A pendingPiece is a piece that was offered to a downloader, which has not yet confirmed it with a "have".
type pendingPiece struct {
	sent       int64
	revealedAt time.Time
	requested  bool
}

// Has records that the downloader announced a piece.
func (v *Visitor) Has(piece int, now time.Time) {
	if piece < 0 || piece >= v.s.shape.Pieces || v.left {
		return
	}
	v.claim(piece)
	v.recordProgress(now)
	v.fill(now)
}

// HasAll records that the downloader announced all pieces.
func (v *Visitor) HasAll(now time.Time) {
	if v.left {
		return
	}
	for p := range v.s.shape.Pieces {
		v.claim(p)
	}
	v.recordProgress(now)
}

func (v *Visitor) claim(piece int) {
	if v.has.has(piece) {
		return
	}
	v.has.add(piece)
	v.s.claimed[piece]++
	switch v.s.claimed[piece] {
	case 1:
		v.s.soleHolder[piece] = v
		v.exclusive++
	case 2:
		v.s.soleHolder[piece].exclusive--
		v.s.soleHolder[piece] = nil
	}
	if pd := v.pending[piece]; pd != nil {
		if pd.sent >= v.s.shape.length(piece) {
			v.s.proven[piece]++
			v.served++
			v.revealed.add(piece) // Leave treats has && revealed as proven
		} else {
			v.revealed.remove(piece)
		}
		v.drop(piece, pd)
		return
	}
	v.revealed.remove(piece)
}

// drop removes a piece from the downloader's pending pieces.
func (v *Visitor) drop(piece int, pd *pendingPiece) {
	v.unsent -= max(v.s.shape.length(piece)-pd.sent, 0)
	v.s.assigned[piece]--
	delete(v.pending, piece)
}

// Asked records a request for a piece, to measure the round-trip time.
func (v *Visitor) Asked(piece int, now time.Time) {
	pd := v.pending[piece]
	if pd == nil || pd.requested {
		return
	}
	pd.requested = true
	if d := now.Sub(pd.revealedAt); v.roundTrip == 0 || d < v.roundTrip {
		v.roundTrip = max(d, time.Microsecond)
	}
}

// AskedPart records a request for only part of a piece, ending at offset end. The downloader already has the rest
// locally, so the piece counts as sent.
func (v *Visitor) AskedPart(piece int, end int64, now time.Time) {
	pd := v.pending[piece]
	if pd == nil || end == v.s.shape.length(piece) || v.left {
		return
	}
	rest := max(v.s.shape.length(piece)-pd.sent, 0)
	pd.sent += rest
	v.unsent -= rest
	v.fill(now)
}

// Sent records that n bytes of a piece were sent to the downloader.
func (v *Visitor) Sent(piece int, n int64, now time.Time) {
	v.s.sent += n
	v.s.rate.add(n, now)
	if v.left {
		return
	}
	v.recordProgress(now)
	v.sent += n
	if pd := v.pending[piece]; pd != nil {
		before := max(v.s.shape.length(piece)-pd.sent, 0)
		pd.sent += n
		v.unsent -= before - max(v.s.shape.length(piece)-pd.sent, 0)
	}
	v.fill(now)
}

// Leave removes the downloader and updates the rarity of its pieces.
func (v *Visitor) Leave(now time.Time) {
	if v.left {
		return
	}
	v.left = true
	if i := slices.Index(v.s.visitors, v); i >= 0 {
		v.s.visitors = slices.Delete(v.s.visitors, i, i+1)
	}
	for p, pd := range v.pending {
		v.drop(p, pd)
	}
	for p := range v.s.shape.Pieces {
		if v.has.has(p) {
			v.s.claimed[p]--
			v.s.updateSoleHolder(p)
			if v.revealed.has(p) {
				v.s.proven[p]--
			}
		}
	}
	v.s.fillAll(now)
}

func (v *Visitor) recordProgress(now time.Time) {
	v.progress = now
	v.stalled = false
}

// hasOnlyOurs reports whether all of the downloader's pieces came from this seeder.
func (v *Visitor) hasOnlyOurs() bool { return v.served == v.has.len() }

func (v *Visitor) isComplete() bool { return v.has.len() == v.s.shape.Pieces }

// unshared counts the pieces that no downloader but v has, minus the number of such pieces that v had when the newest
// downloader joined. The result is never negative.
func (v *Visitor) unshared() int {
	v.exclusiveAtJoin = min(v.exclusiveAtJoin, v.exclusive)
	return v.exclusive - v.exclusiveAtJoin
}

// isActive reports whether the downloader should be offered more pieces. It must still lack some, must not be ignoring
// its offers, and must not have been offered all pieces already.
func (v *Visitor) isActive() bool { return !v.stalled && !v.revealedAll && !v.isComplete() }

func (v *Visitor) tick(now time.Time) {
	quiet := now.Sub(v.progress)
	if quiet >= stallTimeout+v.roundTrip && len(v.pending) > 0 {
		v.stalled = true
		for p, pd := range v.pending {
			v.drop(p, pd)
		}
	}
	v.grant(now)
	if quiet >= starveTimeout+v.roundTrip && !v.revealedAll && !v.isComplete() {
		v.revealedAll = true
		v.revealAll()
	}
}

// Reads records that the downloader reads sequentially and is waiting for a piece.
func (v *Visitor) Reads(piece int, now time.Time) {
	if piece < 0 || piece >= v.s.shape.Pieces || piece == v.readPos || v.left {
		return
	}
	v.readPos, v.waitingSince = piece, now
	v.grant(now)
}

// grant advertises the piece that a downloader reading in order needs next. If that piece was offered to another
// downloader, grant first allows readWait for that peer to forward it.
func (v *Visitor) grant(now time.Time) {
	if v.readPos < 0 || v.stalled || v.revealedAll {
		return
	}
	late := now.Sub(v.waitingSince) >= v.s.readWait(now)
	for p := v.readPos; p < min(v.readPos+readAhead, v.s.shape.Pieces); p++ {
		if !v.has.has(p) && !v.revealed.has(p) && (late || (p == v.readPos && v.s.weight(p) == 0)) {
			v.reveal(p, now)
		}
	}
}

func (v *Visitor) revealAll() {
	n := v.s.shape.Pieces
	for i := range n {
		p := (v.s.cursor + i) % n
		if !v.has.has(p) && !v.revealed.has(p) {
			v.revealed.add(p)
			v.notify(p)
		}
	}
}

// credit returns the limit on the bytes of pieces offered to the downloader but not yet sent. That is its share of
// what the seeder uploads in queueTime plus one round trip. A sole downloader gets three round trips, so that packet
// loss does not leave it idle and the rate can grow.
func (v *Visitor) credit(now time.Time) int64 {
	far, active := min(v.roundTrip, maxRoundTrip).Seconds(), v.s.active(now)
	least := 0.0
	if active == 1 {
		far *= 3
		least = min(float64(v.sent), minRate*far)
	}
	rate := v.s.rate.perSecond(now)
	share := (min(rate*queueTime.Seconds(), maxQueue) + rate*far) / float64(active)
	return max(min(int64(max(share, least)), maxCredit), 1)
}

// fill advertises more pieces to the downloader, until the advertised but unsent bytes reach the limit returned by
// v.credit.
func (v *Visitor) fill(now time.Time) {
	if v.left || !v.isActive() || v.unshared() > v.s.maxExclusive(now) {
		return
	}
	credit := v.credit(now)
	if len(v.s.visitors) == 1 && v.unsent > credit/2 && credit >= manyPieces*v.s.shape.PieceLength {
		return
	}
	most := maxUnannounced + 4*int(credit/v.s.shape.PieceLength)
	for v.unsent < credit && len(v.pending) < most {
		p, ok := v.s.next(v)
		if !ok {
			return
		}
		v.reveal(p, now)
	}
}

func (v *Visitor) reveal(piece int, now time.Time) {
	v.revealed.add(piece)
	v.pending[piece] = &pendingPiece{revealedAt: now}
	v.unsent += v.s.shape.length(piece)
	v.s.assigned[piece]++
	v.notify(piece)
}

// A bitset is a set of piece indexes.
type bitset struct {
	bits []uint64
	n    int
}

func newBitset(size int) bitset { return bitset{bits: make([]uint64, (size+63)/64)} }

func (s *bitset) has(i int) bool { return s.bits[i/64]&(1<<(i%64)) != 0 }
func (s *bitset) len() int       { return s.n }

func (s *bitset) add(i int) {
	if !s.has(i) {
		s.bits[i/64] |= 1 << (i % 64)
		s.n++
	}
}

func (s *bitset) remove(i int) {
	if s.has(i) {
		s.bits[i/64] &^= 1 << (i % 64)
		s.n--
	}
}
