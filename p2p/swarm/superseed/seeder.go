package superseed

import (
	"math"
	"slices"
	"time"
)

const (
	// queueTime sets how far ahead the seeder advertises pieces: as many as it can upload in this time, so that it
	// never waits for requests. A larger value puts more pieces in flight and delays each of them.
	queueTime = 150 * time.Millisecond
	// maxQueue caps the bytes of pieces that the seeder advertises ahead of sending them (see queueTime). It is enough
	// to keep a fast seeder busy.
	maxQueue = 8 << 20
	// manyPieces is the threshold for advertising pieces in batches. If the only downloader may have at least this
	// many pieces outstanding, more are advertised only once half have been sent. Each batch makes the downloader
	// recompute its requests.
	manyPieces = 16
	// minRate is the least upload rate, in bytes per second, assumed for a sole downloader once data has been sent.
	minRate = 20_000_000
	// maxCredit limits the bytes of pieces that are offered to one downloader but not yet sent.
	maxCredit = 32 << 20
	// maxUnannounced is the base limit on pieces that the seeder has advertised to a downloader and that the
	// downloader has not yet confirmed with a "have". The limit grows with the bytes that the downloader may have
	// outstanding.
	maxUnannounced = 8
	// exclusiveSlack is added to the limit on pieces that only one downloader has (see maxExclusive). That limit
	// applies while the seeder uploads at busyShare of its peak rate or more. The recorded peak decays over
	// peakWindow.
	exclusiveSlack = 2
	busyShare      = 0.9
	peakWindow     = 5 * time.Second
	// readAhead is the number of pieces offered at once to a downloader that reads in order and has waited too long
	// for its next piece.
	readAhead = 4
	// minReadWait is the minimum time that peers get to forward a piece that a reader waits for. See the package
	// comment for stallTimeout and starveTimeout.
	minReadWait   = 500 * time.Millisecond
	stallTimeout  = 3 * time.Second
	starveTimeout = 3 * time.Second
	// maxRoundTrip caps a downloader's measured round-trip time. A longer round trip earns it more pieces in advance,
	// so it could otherwise gain by answering slowly.
	maxRoundTrip = time.Second
)

// TickEvery is the interval at which to call Tick while there are downloaders.
const TickEvery = 200 * time.Millisecond

// A Shape is a torrent's piece count and sizes.
type Shape struct {
	Pieces      int
	PieceLength int64 // size of each piece but the last, in bytes
	Size        int64 // total size of the torrent, in bytes
}

func (s Shape) length(piece int) int64 {
	return min(s.PieceLength, s.Size-int64(piece)*s.PieceLength)
}

// A Seeder assigns one torrent's pieces to its downloaders. It is not safe for concurrent use.
type Seeder struct {
	shape Shape
	// Each slice counts downloaders, by piece. claimed counts those that say they have the piece, and proven those
	// that say so after this seeder sent it to them. assigned counts those that were offered the piece and do not have
	// it yet.
	proven, claimed, assigned []int32
	soleHolder                []*Visitor // the only downloader with each piece; nil if none or several
	cursor                    int        // piece index at which the search for the next piece to offer begins
	visitors                  []*Visitor
	nextVisitor               int // rotates which downloader is offered pieces first
	rate                      rateMeter
	peakRate                  float64 // recent peak upload rate in bytes per second
	peakAt                    time.Time
	sent                      int64
}

// New returns a Seeder that starts revealing at piece begin. Seeders of one torrent should use different values, so
// that they send different pieces.
func New(shape Shape, begin int) *Seeder {
	return &Seeder{
		shape:      shape,
		proven:     make([]int32, shape.Pieces),
		claimed:    make([]int32, shape.Pieces),
		assigned:   make([]int32, shape.Pieces),
		soleHolder: make([]*Visitor, shape.Pieces),
		cursor:     begin % max(shape.Pieces, 1),
	}
}

// Visitors returns the number of connected downloaders.
func (s *Seeder) Visitors() int { return len(s.visitors) }

// Sent returns the total bytes of piece data sent.
func (s *Seeder) Sent() int64 { return s.sent }

// Join adds a downloader and reveals its first pieces. Until Leave, tell is called for each revealed piece from within
// Seeder and Visitor methods, and must not call them.
func (s *Seeder) Join(now time.Time, tell func(piece int)) *Visitor {
	v := &Visitor{
		s: s, notify: tell,
		has:      newBitset(s.shape.Pieces),
		revealed: newBitset(s.shape.Pieces),
		pending:  map[int]*pendingPiece{},
		progress: now,
		readPos:  -1,
	}
	for _, o := range s.visitors {
		o.exclusiveAtJoin = o.exclusive
	}
	s.visitors = append(s.visitors, v)
	v.fill(now)
	return v
}

// Tick handles timeouts and reveals more pieces. Call it every TickEvery.
func (s *Seeder) Tick(now time.Time) {
	for _, v := range s.visitors {
		v.tick(now)
	}
	s.fillAll(now)
}

// fillAll reveals pieces to all downloaders in round-robin order, which is fair and keeps simulations deterministic.
func (s *Seeder) fillAll(now time.Time) {
	n := len(s.visitors)
	for i := range n {
		s.visitors[(s.nextVisitor+i)%n].fill(now)
	}
	s.nextVisitor++
}

// active returns the number of downloaders that are eligible for new pieces, at least 1.
func (s *Seeder) active(now time.Time) int {
	n, most := 0, s.maxExclusive(now)
	for _, v := range s.visitors {
		if v.isActive() && v.unshared() <= most {
			n++
		}
	}
	return max(n, 1)
}

// maxExclusive returns how many pieces a downloader may have that no other downloader has: 1.5 times the average plus
// exclusiveSlack. One with more is slow to pass pieces on. The limit applies only while the seeder uploads near its
// peak rate; otherwise the receiving downloaders may be the slow ones.
func (s *Seeder) maxExclusive(now time.Time) int {
	if !s.isBusy(now) {
		return math.MaxInt
	}
	n, sum := 0, 0
	for _, v := range s.visitors {
		if v.isActive() {
			n++
			sum += v.unshared()
		}
	}
	if n < 2 {
		return math.MaxInt
	}
	return 3*sum/(2*n) + exclusiveSlack
}

// isBusy reports whether the upload rate is close to its recent peak.
func (s *Seeder) isBusy(now time.Time) bool {
	rate := s.rate.perSecond(now)
	if d := now.Sub(s.peakAt); d > 0 {
		s.peakRate *= math.Exp(-float64(d) / float64(peakWindow))
		s.peakAt = now
	}
	s.peakRate = max(s.peakRate, rate)
	return rate > 0 && rate >= busyShare*s.peakRate
}

// updateSoleHolder recomputes which downloader, if any, is the only holder of a piece.
func (s *Seeder) updateSoleHolder(piece int) {
	if o := s.soleHolder[piece]; o != nil {
		o.exclusive--
		s.soleHolder[piece] = nil
	}
	if s.claimed[piece] != 1 {
		return
	}
	i := slices.IndexFunc(s.visitors, func(v *Visitor) bool { return v.has.has(piece) })
	s.soleHolder[piece] = s.visitors[i]
	s.visitors[i].exclusive++
}

// weight estimates how widespread a piece is. Pieces with lower weight are revealed first.
func (s *Seeder) weight(piece int) int32 {
	w := 2 * (s.proven[piece] + s.assigned[piece])
	if unproven := s.claimed[piece] - s.proven[piece]; unproven > 0 {
		w += 2*unproven - 1
	}
	return w
}

// readWait returns how long a reader waits for a piece assigned to another downloader: enough for that peer to receive
// and forward it.
func (s *Seeder) readWait(now time.Time) time.Duration {
	rate := s.rate.perSecond(now)
	if rate == 0 {
		return minReadWait
	}
	round := float64(s.shape.PieceLength) * float64(s.active(now)) / rate
	return minReadWait + min(time.Duration(2*round*float64(time.Second)), starveTimeout)
}

// next returns the piece to offer to downloader v: the rarest that v lacks and has not been offered, or false if there
// is none. If v reads in order, it prefers the first piece from v's read position that nobody has or was offered.
func (s *Seeder) next(v *Visitor) (int, bool) {
	inOrder := v.readPos >= 0 || (len(s.visitors) == 1 && v.hasOnlyOurs())
	for p := max(v.readPos, 0); inOrder && p < s.shape.Pieces; p++ {
		if !v.has.has(p) && !v.revealed.has(p) && s.weight(p) == 0 {
			return p, true
		}
	}
	best, least := -1, int32(math.MaxInt32)
	n := s.shape.Pieces
	for i := range n {
		p := s.cursor + i
		if p >= n {
			p -= n
		}
		if v.has.has(p) || v.revealed.has(p) {
			continue
		}
		if w := s.weight(p); w < least {
			if best, least = p, w; w == 0 {
				break
			}
		}
	}
	if best < 0 {
		return 0, false
	}
	s.cursor = (best + 1) % n
	return best, true
}

// A rateMeter measures a rate over the last second or so.
type rateMeter struct {
	begun, at time.Time
	sum       float64
}

const meterWindow = 500 * time.Millisecond

func (m *rateMeter) add(n int64, now time.Time) {
	if m.begun.IsZero() || now.Sub(m.at) > 10*meterWindow {
		m.begun, m.at, m.sum = now, now, 0 // skip the first sample, whose duration is unknown
		return
	}
	m.decay(now)
	m.sum += float64(n)
}

func (m *rateMeter) decay(now time.Time) {
	if d := now.Sub(m.at); d > 0 {
		m.sum *= math.Exp(-float64(d) / float64(meterWindow))
		m.at = now
	}
}

// perSecond returns the rate in bytes per second, corrected for a short measuring time.
func (m *rateMeter) perSecond(now time.Time) float64 {
	if m.begun.IsZero() {
		return 0
	}
	m.decay(now)
	age := max(now.Sub(m.begun), 10*time.Millisecond)
	return m.sum / meterWindow.Seconds() / (1 - math.Exp(-float64(age)/float64(meterWindow)))
}
