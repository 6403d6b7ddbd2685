package swarm

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// A requestThrottle keeps requests back that a peer may not be sent yet: see peerTrust and account.
// The lock under which its connection is written guards it.
type requestThrottle struct {
	trusted  *peerTrust
	conn     requester
	flow     *flow
	requests []byte // and what takes them back
}

// filter gives what the peer is to hear now of messages of the library, whole ones.
func (r *requestThrottle) filter(b []byte) []byte {
	if len(r.requests) > 0 {
		b = slices.Concat(r.requests, b)
		r.requests = nil
	}
	var now []byte
	var passed int64
	from := 0 // what was not added to now
	for at := 0; at+4 < len(b); {
		end := at + 4 + int(binary.BigEndian.Uint32(b[at:]))
		if end > len(b) {
			break // no message of the library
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

// bytes is how many the requests that wait are for.
func (r *requestThrottle) bytes() (n int64) {
	for m := range slices.Chunk(r.requests, 5+12) {
		if m[4] == frameRequest {
			n += int64(parseBlockRequest(m[5:]).n)
		}
	}
	return n
}

// shouldHold says whether a message waits. passed is how many bytes those before it ask for that do
// not.
func (r *requestThrottle) shouldHold(kind byte, body []byte, passed *int64) bool {
	switch kind {
	case frameRequest:
		if r.flow.isClosed() {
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
	case frameCancel: // behind its request
		for m := range slices.Chunk(r.requests, 5+12) {
			if m[4] == frameRequest && bytes.Equal(m[5:], body) {
				return true
			}
		}
	}
	return false
}
