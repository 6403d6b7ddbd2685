package swarm

import (
	"encoding/binary"
	"sync"
	"time"
)

const (
	// The request window is the number of bytes requested from a peer at once. It starts at initialWindow and stays
	// between minWindow and maxWindow.
	initialWindow = 2 * nodeChunk
	minWindow     = nodeChunk
	maxWindow     = 64 << 20
	// The window grows by a response's size if its latency is below 2*minDelay+shortQueue, and shrinks if it is above
	// 3*minDelay+longQueue. That keeps the peer busy without queueing requests that another peer could serve sooner.
	// The multiples allow for a lost packet, which costs about one round trip.
	shortQueue = 75 * time.Millisecond
	longQueue  = 150 * time.Millisecond
	// hashFlushThreshold is a number of bytes requested from peers. With no more than this in flight, received pieces
	// are hashed without waiting for a full batch, if further requests must wait for their verification.
	hashFlushThreshold = 1 << 20
	// minDelayTTL is how long the minimum response latency is remembered.
	minDelayTTL = time.Minute
	// maxTrackedRequests limits the pending requests that a flow tracks.
	maxTrackedRequests = 4096
)

// A requestKey identifies a block request by piece index and offset.
type requestKey struct{ piece, begin uint32 }

func parseRequestKey(body []byte) requestKey {
	if len(body) < 8 {
		return requestKey{}
	}
	return requestKey{binary.BigEndian.Uint32(body), binary.BigEndian.Uint32(body[4:])}
}

// A flow tracks the pending requests and latency of one connection, and sizes its request window.
type flow struct {
	account *peerAccount

	mu          sync.Mutex
	pending     map[requestKey]pendingRequest
	pieces      map[uint32]*pieceProgress // pieces in progress on this connection
	closed      bool
	outstanding int64     // bytes requested whose responses have not started
	throttled   int64     // bytes whose requests are delayed by the peer's limit of unverified data
	peak        int64     // most bytes requested or held back since the request window was last refilled
	lastActive  time.Time // last data received, or first request after idling
	failed      bool      // a request was rejected or had to be reassigned
	reported    bool      // the peer was already reported as unresponsive

	minDelay   time.Duration // recent minimum of the time from request to first byte
	minDelayAt time.Time     // when minDelay was measured
	windowSize int64         // request window in bytes
	meter      rateMeter     // download rate
	bytes      int64
	counted    int64 // received bytes already reported as download progress

	current    requestKey // the block whose response began last
	currentAt  time.Time  // when it was requested
	unread     int64      // its bytes that have not arrived
	sample     connSample
	bytesAhead int64 // received by the connection since this stream last got data
}

// A pendingRequest is the time and size of an unanswered request.
type pendingRequest struct {
	at        time.Time
	n         int64
	cancelled bool
}

// A pieceProgress counts a piece's open requests, its received bytes, and the bytes that the torrent library accepted.
type pieceProgress struct {
	open               int
	received, accepted int64
}

func newFlow(a *peerAccount) *flow {
	now := time.Now()
	f := &flow{
		account:    a,
		pending:    map[requestKey]pendingRequest{},
		pieces:     map[uint32]*pieceProgress{},
		lastActive: now,
		windowSize: initialWindow,
		meter:      rateMeter{at: now},
	}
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

// expectedLen returns the size of a pending request, or 0 if r is not pending.
func (f *flow) expectedLen(r requestKey) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pending[r].n
}

// setThrottled records that requests for n bytes are delayed because the peer is at its limit of unverified data.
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

// flushHashes hashes the queued pieces without waiting for a full batch if little data is in flight and new requests
// must wait for those pieces to be verified. The caller holds mu.
func (f *flow) flushHashes() {
	if f.throttled > 0 && f.account.hasher != nil && f.account.hasher.outstanding.Load() <= hashFlushThreshold {
		f.account.hasher.flush()
	}
}

// onResponseStart records that the peer began to answer request r. askMore is true when the pending bytes have just
// fallen to half their peak, which is the time to request more. Choosing requests is too costly to do for every block.
func (f *flow) onResponseStart(r requestKey, now time.Time) (askMore bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	a, ok := f.pending[r]
	if !ok {
		return false
	}
	f.current, f.currentAt, f.unread = r, a.at, a.n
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

// onAccepted records that the torrent library accepted n bytes of a piece. Once this peer has nothing more to send for
// the piece, the flow stops tracking it.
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

// releasePiece stops tracking a piece without open requests and removes its bytes from the peer's unverified total.
func (f *flow) releasePiece(piece uint32) {
	if b := f.pieces[piece]; b != nil && b.open == 0 {
		delete(f.pieces, piece)
		f.account.addUnverified(-b.received)
	}
}

// onCancel marks a request as cancelled. The peer may still answer it.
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

// takeUnresponsive reports whether the peer failed to serve a request and has never sent data. It returns true at most
// once, so that the peer is reported only once.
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

// drop forgets a request that will not be answered.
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

// dropAll forgets all pending requests.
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

// close forgets the connection's pending requests and unregisters it from the peerAccount that counts the peer's
// unverified bytes.
func (f *flow) close() {
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	f.dropAll()
	f.account.removeFlow(f)
}

func (f *flow) isClosed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.closed
}

// sweep stops tracking pieces without open requests once the connection is idle. Otherwise, blocks that the torrent
// library discarded as duplicates would keep counting against the peer's limit of unverified bytes.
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

// onData records n received bytes of block data.
func (f *flow) onData(n int64, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastActive = now
	f.bytes += n
	if f.unread > 0 && n >= f.unread {
		f.account.blockTime.Store(max(int64(now.Sub(f.currentAt)), 1))
	}
	f.unread, f.bytesAhead = max(f.unread-n, 0), 0
	if now.Sub(f.meter.at) > watchdogInterval {
		f.meter.update(now, f.bytes)
	}
}

// takeNewBytes returns the bytes received since the last call.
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

// idle reports whether no request is pending.
func (f *flow) idle() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) == 0
}

// idleSince reports whether no request is pending and no data has arrived since the given time.
func (f *flow) idleSince(since time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.pending) == 0 && f.lastActive.Before(since)
}

// adjust raises or lowers the number of bytes requested from the peer at once. waited is the latency of the latest
// response, and n is its size in bytes.
func (f *flow) adjust(waited time.Duration, n int64, now time.Time) {
	if f.minDelay == 0 || waited < f.minDelay || now.Sub(f.minDelayAt) > minDelayTTL {
		f.minDelay, f.minDelayAt = waited, now
	}
	switch queue := waited - f.minDelay; {
	case queue < shortQueue+f.minDelay:
		if 3*f.peak < f.windowSize {
			break // do not grow a window that is mostly unused
		}
		f.windowSize = min(f.windowSize+n, maxWindow)
	case queue > longQueue+2*f.minDelay:
		f.windowSize = max(f.windowSize-n, minWindow, f.windowFloor())
	}
}

// windowFloor returns the lower bound on the bytes requested from the peer at once: slightly more than arrives in
// twice the minimum latency plus shortQueue. Packet loss on a long link also delays responses, and requesting less
// would leave that link idle.
func (f *flow) windowFloor() int64 {
	return min(int64(f.meter.rate*(2*f.minDelay+shortQueue).Seconds()*5/4), maxWindow)
}

// window returns how many bytes the torrent library may request at once. requestThrottle decides when the requests are
// sent.
func (f *flow) window() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.windowSize
}

// requestLimit returns how many bytes the torrent library may request at once; piece is the piece length. The limit is
// the peer's allowance of unverified data, plus one piece that requestThrottle delays. It is at least two pieces,
// because the library makes no new request after a rejection.
func (f *flow) requestLimit(piece int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if piece == 0 {
		return initialWindow // piece length unknown, so nothing is requested yet
	}
	var mine int64
	for _, b := range f.pieces {
		mine += b.received
	}
	return max((f.outstanding+mine+f.account.available(piece, creditRatio(f.minDelay)))/piece, 1)*piece + piece
}

// allow reports whether requesting n more bytes keeps the peer within its limit of unverified data. others is the
// bytes already about to be requested, and piece is the piece length. After a refusal, on.resume is called when there
// is room again.
func (f *flow) allow(on requester, n, others, piece int64) bool {
	f.mu.Lock()
	share := creditRatio(f.minDelay)
	f.mu.Unlock()
	return f.account.allow(on, n, others, piece, share)
}
