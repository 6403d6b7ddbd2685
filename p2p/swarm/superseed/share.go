package superseed

import (
	"hash/fnv"
	"math"
	"time"
)

const (
	// minRankDelay staggers requests for a piece that several downloaders need at once. The downloaders are ranked for
	// each piece, and each waits at least this much longer than the one before it. maxWantDelay caps the delay.
	minRankDelay = 150 * time.Millisecond
	maxWantDelay = time.Second
	// maxWanted limits the tracked pieces that a reader waits for.
	maxWanted = 64
)

// A Share chooses the pieces that one downloader requests from sources that do not super-seed: standard BitTorrent
// seeders and HTTP servers. It is not safe for concurrent use.
type Share struct {
	shape     Shape
	me        uint64
	rangeLen  int // pieces in a row that belong to the same downloader
	have      bitset
	claims    []int32 // for each piece, how many other downloaders have it
	requested []int32 // for each piece, how many seeders it is requested from
	mine      bitset
	stale     bool // the pieces assigned to this node must be recomputed
	cursor    int
	rng       uint64
	readPos   int // the local reader's next piece, or -1
	fellows   []*Fellow
	sources   []*Source
	wanted    map[int]time.Time
	soloSince time.Time // since when there has been no other downloader
}

// NewShare returns a Share with no other downloaders. me must be the ID that the others pass to Meet for this node.
func NewShare(shape Shape, me string, now time.Time) *Share {
	s := &Share{
		shape: shape, me: hash(me),
		rangeLen:  min(max(shape.Pieces/256, 1), 8),
		have:      newBitset(shape.Pieces),
		claims:    make([]int32, shape.Pieces),
		requested: make([]int32, shape.Pieces),
		stale:     true,
		rng:       hash(me),
		readPos:   -1,
		wanted:    map[int]time.Time{},
		soloSince: now,
	}
	s.cursor = int(s.me % uint64(max(shape.Pieces, 1)))
	return s
}

// Pieces returns the torrent's piece count.
func (s *Share) Pieces() int { return s.shape.Pieces }

func hash(id string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(id))
	return h.Sum64()
}

// rendezvousScore hashes a downloader's id with stretch, the index of a range of pieces. The downloader with the
// highest score has first claim to that range.
func rendezvousScore(id uint64, stretch int) uint64 {
	x := id ^ (uint64(stretch)+1)*0x9e3779b97f4a7c15 // splitmix64
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// rank estimates how many other downloaders should request a piece from a seeder before this node does. It is 0 if the
// piece is assigned to this node.
func (s *Share) rank(piece int) int {
	if s.isMine(piece) {
		return 0
	}
	own, n := rendezvousScore(s.me, piece/s.rangeLen), 0
	for _, f := range s.fellows {
		if f.shares() && rendezvousScore(f.id, piece/s.rangeLen) > own {
			n++
		}
	}
	return max(n, 1)
}

// isMine reports whether this node is the downloader assigned to fetch a piece from the seeders. Ranges of pieces are
// divided evenly by rendezvous hashing, so nodes that know the same peers agree.
func (s *Share) isMine(piece int) bool {
	if !s.stale {
		return s.mine.has(piece)
	}
	s.stale, s.mine = false, newBitset(s.shape.Pieces)
	ids := []uint64{s.me}
	for _, f := range s.fellows {
		if f.shares() {
			ids = append(ids, f.id)
		}
	}
	stretches := (s.shape.Pieces + s.rangeLen - 1) / s.rangeLen
	part := (stretches + len(ids) - 1) / len(ids)
	taken := make([]int, len(ids))
	for st := range stretches {
		best := -1
		for i, id := range ids {
			if taken[i] < part && (best < 0 || rendezvousScore(id, st) > rendezvousScore(ids[best], st)) {
				best = i
			}
		}
		taken[best]++
		for p := st * s.rangeLen; best == 0 && p < min((st+1)*s.rangeLen, s.shape.Pieces); p++ {
			s.mine.add(p)
		}
	}
	return s.mine.has(piece)
}

// weight returns a piece's request priority, lowest first. Pieces that fewer downloaders have come first, and ties go
// to those assigned to this node. No piece is excluded, so misbehaving peers cannot leave a seeder idle.
func (s *Share) weight(piece int) int32 {
	w := 2 * s.claims[piece]
	if !s.isMine(piece) {
		w++
	}
	return w
}

// Next returns a run of up to n pieces to request from an HTTP server. free reports whether a piece may be requested.
func (s *Share) Next(n int, free func(piece int) bool) (first, count int) {
	first, w := s.next(func(p int) bool { return s.requested[p] == 0 && free(p) })
	if first < 0 {
		if first, w = s.next(free); first < 0 {
			return 0, 0
		}
	}
	for count = 1; count < n && first+count < s.shape.Pieces; count++ {
		if p := first + count; s.have.has(p) || s.requested[p] > s.requested[first] || s.weight(p) > w || !free(p) {
			break
		}
	}
	s.cursor = (first + count) % s.shape.Pieces
	return first, count
}

// next returns the piece to request among those that the callback may accepts, or -1, and its priority from s.weight.
// It takes the pieces assigned to this node in order, from the read position if there is one. It picks others at
// random, to avoid requesting the same piece as the downloader that they are assigned to.
func (s *Share) next(may func(piece int) bool) (piece int, weight int32) {
	from := s.cursor
	if s.readPos >= 0 {
		from = s.readPos
	}
	if piece, weight = s.lightest(from, may); weight == 0 || piece < 0 {
		return piece, weight
	}
	s.rng = s.rng*6364136223846793005 + 1442695040888963407
	return s.lightest(int(s.rng>>33)%s.shape.Pieces, may)
}

func (s *Share) lightest(from int, may func(piece int) bool) (piece int, weight int32) {
	best, least := -1, int32(math.MaxInt32)
	n := s.shape.Pieces
	for i := range n {
		p := from + i
		if p >= n {
			p -= n
		}
		if s.have.has(p) || !may(p) {
			continue
		}
		if w := s.weight(p); w < least {
			if best, least = p, w; w == 0 {
				break
			}
		}
	}
	return best, least
}

// Got records that a piece has been downloaded and verified.
func (s *Share) Got(piece int, now time.Time) {
	if piece < 0 || piece >= s.shape.Pieces || s.have.has(piece) {
		return
	}
	s.have.add(piece)
	delete(s.wanted, piece)
	for _, src := range s.sources {
		src.drop(piece)
	}
	for _, src := range s.sources {
		src.fill(now)
	}
}

// Reads records that the local reader of the content is at piece index from, and needs the pieces in waits. Other
// downloaders usually need the same pieces, so one node requests each piece first and the others only after a delay.
func (s *Share) Reads(from int, waits []int, now time.Time) {
	if from >= 0 && from < s.shape.Pieces {
		s.readPos = from
	}
	for _, p := range waits {
		if p >= 0 && p < s.shape.Pieces && !s.have.has(p) && len(s.wanted) < maxWanted {
			s.wanted[p] = now
		}
	}
	s.grant(now)
}

// grant requests from the seeders the pieces that the local reader waits for. Each request is delayed until other
// downloaders have had their turn to fetch the piece and pass it on.
func (s *Share) grant(now time.Time) {
	for p, since := range s.wanted {
		turn := s.rankDelay(now)
		most := max(maxWantDelay, 4*turn)
		wait := most
		if s.claims[p] == 0 {
			wait = min(time.Duration(s.rank(p))*turn, most)
		}
		if now.Sub(since) < wait {
			continue
		}
		for _, src := range s.sources {
			if s.requested[p] == 0 || now.Sub(since) >= most {
				src.reveal(p, now)
			}
		}
	}
}

// rankDelay returns the time between the turns of downloaders that need the same piece, so that they do not all
// request it at once. It is the download time of two pieces, clamped to [minRankDelay, maxWantDelay].
func (s *Share) rankDelay(now time.Time) time.Duration {
	rate := 0.0
	for _, src := range s.sources {
		rate += src.rate.perSecond(now)
	}
	if rate == 0 {
		return minRankDelay
	}
	piece := time.Duration(float64(s.shape.PieceLength) / rate * float64(time.Second))
	return max(minRankDelay, min(2*piece, maxWantDelay))
}

// Tick requests overdue pieces and tops up the requests queued at each seeder. Call it periodically.
func (s *Share) Tick(now time.Time) {
	s.grant(now)
	for _, src := range s.sources {
		src.fill(now)
	}
}
