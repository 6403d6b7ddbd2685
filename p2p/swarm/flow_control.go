package swarm

import (
	"encoding/binary"
	"sync"
	"time"
)

const (
	// initialWindow is how many bytes are asked for at one time of a peer at first,
	// minWindow and maxWindow bound what becomes of that.
	initialWindow = 2 * nodeChunk
	minWindow     = nodeChunk
	maxWindow     = 64 << 20
	// An answer that came after shortQueue longer than twice the quickest lets the
	// window grow by its length, one after longQueue longer than three times that lets
	// it shrink: so what is asked of a peer waits there long enough to keep it busy,
	// and not so long that another would have sent it before. Far away a lost packet
	// holds what follows it up for about as long as the quickest answer takes.
	shortQueue = 75 * time.Millisecond
	longQueue  = 150 * time.Millisecond
	// hashFlushThreshold is how little all peers owe when verdicts are wanted soon, for which requests wait.
	hashFlushThreshold = 1 << 20
	// minDelayTTL is how long the quickest answer is remembered.
	minDelayTTL = time.Minute
	// maxTrackedRequests bounds the requests that are remembered.
	maxTrackedRequests = 4096
)

// A requestKey is one that the library made: a piece and an offset in it.
type requestKey struct{ piece, begin uint32 }

func parseRequestKey(body []byte) requestKey {
	if len(body) < 8 {
		return requestKey{}
	}
	return requestKey{binary.BigEndian.Uint32(body), binary.BigEndian.Uint32(body[4:])}
}

// A flow is what was asked of a peer and how fast it comes.
type flow struct {
	account *peerAccount

	mu          sync.Mutex
	pending     map[requestKey]pendingRequest
	pieces      map[uint32]*pieceProgress // pieces of which something was asked for
	closed      bool                      // nothing is to come any more
	outstanding int64                     // bytes asked for, of which none came
	throttled   int64                     // bytes that the library asks for, and the peer has not heard of
	peak        int64                     // the most of both since more was asked for the last time
	lastActive  time.Time                 // when something came, or was asked for while nothing was owed
	failed      bool                      // the peer refused something, or left it to others to send
	reported    bool                      // that it was all in vain

	minDelay   time.Duration // from asking to the first byte, the least of late
	minDelayAt time.Time     // when that was
	windowSize int64         // the window
	meter      rateMeter     // what comes
	bytes      int64
	counted    int64 // those of bytes that fresh told
}

// An pendingRequest is when so many bytes were asked for, and whether that was taken back.
type pendingRequest struct {
	at        time.Time
	n         int64
	cancelled bool
}

// A pieceProgress is how many requests for a piece are open, how many bytes of it came, and how
// many of these the library took.
type pieceProgress struct {
	open               int
	received, accepted int64
}

func newFlow(a *peerAccount) *flow {
	now := time.Now()
	f := &flow{account: a, pending: map[requestKey]pendingRequest{}, pieces: map[uint32]*pieceProgress{}, lastActive: now, windowSize: initialWindow, meter: rateMeter{at: now}}
	a.addFlow(f)
	return f
}

// onRequest notes a request for n bytes.
func (f *flow) onRequest(r requestKey, n int64, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed || len(f.pending) >= maxTrackedRequests {
		return
	}
	if len(f.pending) == 0 {
		f.lastActive = now
	}
	f.withdraw(r)
	f.pending[r] = pendingRequest{at: now, n: n}
	f.addOutstanding(n)
	f.account.addUnverified(n)
	if f.pieces[r.piece] == nil {
		f.pieces[r.piece] = &pieceProgress{}
	}
	f.pieces[r.piece].open++
	f.peak = max(f.peak, f.outstanding+f.throttled)
}

// expectedLen is how many bytes a request is for that the peer has not answered, 0 if there is none.
func (f *flow) expectedLen(r requestKey) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pending[r].n
}

// setThrottled notes how many bytes the library asks for that the peer is not asked for yet.
func (f *flow) setThrottled(n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.throttled = n
	f.peak = max(f.peak, f.outstanding+f.throttled)
	f.flushHashes()
}

func (f *flow) addOutstanding(n int64) {
	f.outstanding += n
	if f.account.hasher != nil {
		f.account.hasher.outstanding.Add(n)
	}
}

// flushHashes has the verdicts brought that requests wait for, when peers have little else to send.
// The caller holds mu.
func (f *flow) flushHashes() {
	if f.throttled > 0 && f.account.hasher != nil && f.account.hasher.outstanding.Load() <= hashFlushThreshold {
		f.account.hasher.flush()
	}
}

// onResponseStart notes that the answer to a request comes in, and says whether it is time
// to ask for more: when half of what was asked for is left. It costs the library
// some time to find out what to ask for.
func (f *flow) onResponseStart(r requestKey, now time.Time) (askMore bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	a, ok := f.pending[r]
	if !ok {
		return false
	}
	f.adjust(now.Sub(a.at), a.n, now)
	before := f.outstanding + f.throttled
	delete(f.pending, r)
	f.addOutstanding(-a.n)
	f.pieces[r.piece].open--
	f.pieces[r.piece].received += a.n
	f.flushHashes()
	if left := f.outstanding + f.throttled; before > f.peak/2 && left <= f.peak/2 {
		f.peak = left
		return true
	}
	return false
}

// onAccepted notes that the library took n bytes of a piece. When the peer owes no more of it, it
// is others that do, or the piece waits for its verdict.
func (f *flow) onAccepted(piece uint32, n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if b := f.pieces[piece]; b != nil {
		b.accepted += n
		if b.accepted >= b.received {
			f.releasePiece(piece)
		}
	}
}

// releasePiece ends the beginning of a piece of which nothing is asked for any more.
func (f *flow) releasePiece(piece uint32) {
	if b := f.pieces[piece]; b != nil && b.open == 0 {
		delete(f.pieces, piece)
		f.account.addUnverified(-b.received)
	}
}

// onCancel notes that a request is not wanted any more, which the peer answers or not.
func (f *flow) onCancel(r requestKey, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if a, ok := f.pending[r]; ok {
		f.failed = f.failed || now.Sub(a.at) >= stealGrace
		a.cancelled = true
		f.pending[r] = a
	}
}

// onReject notes that the peer will not answer a request.
func (f *flow) onReject(r requestKey) {
	f.mu.Lock()
	if a, ok := f.pending[r]; ok && !a.cancelled {
		f.failed = true
	}
	f.mu.Unlock()
	f.drop(r)
}

// takeUnresponsive says, once, that the peer was asked, did not answer in time, and never sent a byte.
func (f *flow) takeUnresponsive(now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	late := f.failed
	for _, a := range f.pending {
		late = late || now.Sub(a.at) >= stealGrace
	}
	if !late || f.bytes > 0 || f.reported {
		return false
	}
	f.reported = true
	return true
}

// drop notes that a request will not be answered.
func (f *flow) drop(r requestKey) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.withdraw(r)
	f.releasePiece(r.piece)
}

func (f *flow) withdraw(r requestKey) {
	a, ok := f.pending[r]
	if !ok {
		return
	}
	delete(f.pending, r)
	f.addOutstanding(-a.n)
	f.pieces[r.piece].open--
	f.account.addUnverified(-a.n)
}

// dropAll notes that no request will be answered.
func (f *flow) dropAll() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for r := range f.pending {
		f.withdraw(r)
	}
	for piece := range f.pieces {
		f.releasePiece(piece)
	}
}

// close notes that nothing is to come any more.
func (f *flow) close() {
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	f.dropAll()
	f.account.removeFlow(f)
}

// isClosed says that nothing is to be asked for any more.
func (f *flow) isClosed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.closed
}

// sweep settles answers of which the library takes nothing, for it has them from others.
func (f *flow) sweep(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.lastActive) < watchdogInterval {
		return
	}
	for piece := range f.pieces {
		f.releasePiece(piece)
	}
}

// onData notes n bytes of an answer.
func (f *flow) onData(n int64, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastActive = now
	f.bytes += n
	if now.Sub(f.meter.at) > watchdogInterval {
		f.meter.update(now, f.bytes)
	}
}

// takeNewBytes is how many bytes came since it was asked last.
func (f *flow) takeNewBytes() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := f.bytes - f.counted
	f.counted = f.bytes
	return n
}

// stalledFor is how long the peer has left requests unanswered, 0 if there are none.
func (f *flow) stalledFor(now time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.pending) == 0 {
		return 0
	}
	return max(now.Sub(f.lastActive), 0)
}

// idle says whether nothing is asked of the peer.
func (f *flow) idle() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) == 0
}

// idleSince says that nothing is asked of the peer, and that nothing came from it since then.
func (f *flow) idleSince(since time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) == 0 && f.lastActive.Before(since)
}

// adjust fits the window to how long an answer of n bytes was waited for.
func (f *flow) adjust(waited time.Duration, n int64, now time.Time) {
	if f.minDelay == 0 || waited < f.minDelay || now.Sub(f.minDelayAt) > minDelayTTL {
		f.minDelay, f.minDelayAt = waited, now
	}
	switch queue := waited - f.minDelay; {
	case queue < shortQueue+f.minDelay:
		if 3*f.peak < f.windowSize {
			break // a third of it is enough
		}
		f.windowSize = min(f.windowSize+n, maxWindow)
	case queue > longQueue+2*f.minDelay:
		f.windowSize = max(f.windowSize-n, minWindow, f.windowFloor())
	}
}

// windowFloor is what the window does not fall below: what comes in the time of two quick
// answers and a short queue. Answers are late on a far link that loses packets, too,
// where asking for less would leave it empty.
func (f *flow) windowFloor() int64 {
	return min(int64(f.meter.rate*(2*f.minDelay+shortQueue).Seconds()*5/4), maxWindow)
}

// window is how many bytes the library may ask for at one time: see restraint for when the peer
// hears of them.
func (f *flow) window() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.windowSize
}

// requestLimit is how many bytes the library may ask for at one time, where pieces are so long: what
// may be owed, and a piece that waits: see restraint. It is two at least: when the peer refuses
// one there is another to ask for, and the library asks for none then.
func (f *flow) requestLimit(piece int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if piece == 0 {
		return initialWindow // nothing is asked for before it is known
	}
	var mine int64
	for _, b := range f.pieces {
		mine += b.received
	}
	return max((f.outstanding+mine+f.account.available(piece, creditRatio(f.minDelay)))/piece, 1)*piece + piece
}

// allow says whether n more bytes may be asked for now, beside others: see account.
func (f *flow) allow(on requester, n, others, piece int64) bool {
	f.mu.Lock()
	share := creditRatio(f.minDelay)
	f.mu.Unlock()
	return f.account.allow(on, n, others, piece, share)
}
