package swarm

import (
	"encoding/binary"
	"math"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const handshakeSize = len(protocolHeader) + 8 + 2*len(metainfo.Infohash{})

// Message types of the peer wire protocol (BEP 3, 6 and 10).
const (
	frameChoke         = 0
	frameUnchoke       = 1
	frameInterested    = 2
	frameNotInterested = 3
	frameHave          = 4
	frameBitfield      = 5
	frameRequest       = 6
	framePiece         = 7
	frameCancel        = 8
	frameSuggest       = 13
	frameHaveAll       = 14
	frameHaveNone      = 15
	frameReject        = 16
	frameExtended      = 20
)

// frameBody is the number of payload bytes that a frameScanner passes to onMessage, by message type. For piece
// messages that is the index and offset, without the data.
var frameBody = [...]int{
	frameHave:     4,
	frameBitfield: 1 + metainfo.MaxInfo/20/8,
	frameRequest:  12,
	framePiece:    8,
	frameCancel:   12,
	frameSuggest:  4,
	frameHaveAll:  0,
	frameHaveNone: 0,
	frameReject:   12,
	frameExtended: 1 << 10, // enough for the extension list of a BEP 10 handshake
}

// A frameScanner incrementally parses one direction of a BitTorrent connection, however the bytes are split. It only
// observes the data.
type frameScanner struct {
	// onHandshake receives the handshake bytes; returning false ends the scan. May be nil.
	onHandshake func(b []byte) bool
	// allow reports whether a message length is valid. kind is -1 while only the length is known. Nil allows
	// everything.
	allow func(kind int, length uint32) bool
	// onType is called when a message's type byte, at[0], is scanned.
	onType func(at []byte)
	// onMessage receives each message's type and the start of its payload (see frameBody). body is valid only during
	// the call.
	onMessage func(kind int, body []byte)
	// onData is called as n bytes of a piece message's data pass.
	onData func(piece int, n int)

	handshakeLen int    // handshake bytes scanned so far
	head         []byte // partial length and type of the next message
	kind         int    // type of the current message
	skip         uint32 // remaining bytes of the current message
	want         int    // payload bytes to collect in body
	body         []byte
	piece        int // index in the current piece message
}

// atBoundary reports whether the scanner is between two messages.
func (s *frameScanner) atBoundary() bool {
	return s.handshakeLen == handshakeSize && len(s.head) == 0 && s.skip == 0
}

// left returns how many bytes can be read without passing the end of the current handshake or message.
func (s *frameScanner) left() int {
	switch {
	case s.handshakeLen < handshakeSize:
		return handshakeSize - s.handshakeLen
	case s.skip > 0:
		return int(min(s.skip, math.MaxInt32))
	}
	return max(4-len(s.head), 1)
}

// scan consumes b. It returns false if onHandshake or allow rejects the data.
func (s *frameScanner) scan(b []byte) bool {
	if missing := handshakeSize - s.handshakeLen; missing > 0 && len(b) > 0 {
		m := min(missing, len(b))
		if s.onHandshake != nil && !s.onHandshake(b[:m]) {
			return false
		}
		s.handshakeLen += m
		b = b[m:]
	}
	for len(b) > 0 {
		switch {
		case len(s.body) < s.want:
			m := min(s.want-len(s.body), len(b))
			s.body = append(s.body, b[:m]...)
			s.skip -= uint32(m)
			b = b[m:]
			s.emit()
		case s.skip > 0:
			m := int(min(uint64(s.skip), uint64(len(b))))
			s.skip -= uint32(m)
			b = b[m:]
			if s.kind == framePiece && s.onData != nil {
				s.onData(s.piece, m)
			}
		default:
			m := min(4-len(s.head), len(b))
			if len(s.head) == 4 {
				m = 1
			}
			s.head = append(s.head, b[:m]...)
			if !s.checkHead(b) {
				return false
			}
			b = b[m:]
		}
	}
	return true
}

// checkHead validates the header collected so far and starts the message once it is complete. at[0] is then the type
// byte.
func (s *frameScanner) checkHead(at []byte) bool {
	if len(s.head) < 4 {
		return true
	}
	length := binary.BigEndian.Uint32(s.head)
	if length == 0 { // keep-alive
		s.head = s.head[:0]
		return true
	}
	if len(s.head) < 5 {
		return s.allow == nil || s.allow(-1, length)
	}
	kind := int(s.head[4])
	s.head = s.head[:0]
	if s.allow != nil && !s.allow(kind, length) {
		return false
	}
	s.kind, s.skip, s.want, s.body = kind, length-1, 0, s.body[:0]
	if s.onType != nil {
		s.onType(at)
	}
	if kind < len(frameBody) {
		s.want = int(min(uint32(frameBody[kind]), s.skip))
	}
	s.emit()
	return true
}

// emit calls onMessage once the wanted part of the payload is collected.
func (s *frameScanner) emit() {
	if len(s.body) < s.want {
		return
	}
	if s.kind == framePiece && len(s.body) == 8 {
		s.piece = int(binary.BigEndian.Uint32(s.body))
	}
	if s.onMessage != nil {
		s.onMessage(s.kind, s.body)
	}
	s.want = 0
}
