package swarm

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync/atomic"
)

// A requestThrottle delays outgoing block requests while a peer is at its limit of unverified data. peerTrust and
// peerAccount set that limit. The connection's write lock guards the throttle.
type requestThrottle struct {
	trusted  *peerTrust
	conn     requester
	flow     *flow
	requests []byte // held-back request and cancel messages

	isDuplicate   func(requestKey) bool // reports whether a request should wait for another peer; may be nil
	hasDuplicates atomic.Bool           // such a request is held back
}

// filter returns the held-back and new messages that may be sent now, and keeps the rest. b must hold whole messages.
func (r *requestThrottle) filter(b []byte) []byte {
	if len(r.requests) > 0 {
		b = slices.Concat(r.requests, b)
		r.requests = nil
	}
	var now []byte
	var passed int64
	from := 0 // start of the input not yet copied to the result
	for at := 0; at+4 < len(b); {
		end := at + 4 + int(binary.BigEndian.Uint32(b[at:]))
		if end > len(b) {
			break // not a complete message
		}
		if end > at+4 && r.shouldHold(b[at+4], b[at+5:end], &passed) {
			r.requests = append(r.requests, b[at:end]...)
			now = append(now, b[from:at]...)
			from = end
		}
		at = end
	}
	r.flow.setThrottled(r.bytes())
	if from == 0 {
		return b
	}
	return append(now, b[from:]...)
}

// bytes returns the total size of the blocks whose requests are being delayed.
func (r *requestThrottle) bytes() (n int64) {
	for m := range slices.Chunk(r.requests, 5+12) {
		if m[4] == frameRequest {
			n += int64(parseBlockRequest(m[5:]).n)
		}
	}
	return n
}

// shouldHold reports whether to delay an outgoing message: a request that exceeds the peer's limit of unverified data,
// or the cancellation of a delayed request. *passed sums the sizes of the requests let through in this write.
func (r *requestThrottle) shouldHold(kind byte, body []byte, passed *int64) bool {
	switch kind {
	case frameRequest:
		if r.flow.isClosed() {
			return true
		}
		if r.isDuplicate != nil && r.isDuplicate(parseRequestKey(body)) {
			r.hasDuplicates.Store(true)
			return true
		}
		if !r.trusted.isProven(r.conn.peerKey()) {
			return !r.trusted.allow(r.conn, parseRequestKey(body).piece)
		}
		n := int64(parseBlockRequest(body).n)
		if !r.flow.allow(r.conn, n, *passed, r.conn.pieceLength()) {
			return true
		}
		*passed += n
	case frameCancel: // a cancel must not overtake its request
		for m := range slices.Chunk(r.requests, 5+12) {
			if m[4] == frameRequest && bytes.Equal(m[5:], body) {
				return true
			}
		}
	}
	return false
}
