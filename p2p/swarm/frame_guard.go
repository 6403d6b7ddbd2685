package swarm

import (
	"bytes"
	"errors"
	"io"
	"net"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// errProtocol ends a connection whose peer breaks the wire protocol.
var errProtocol = errors.New("peer broke the BitTorrent wire protocol")

// maxExtended bounds the payload of an extension's message.
const maxExtended = 32 << 10

// frameLimits holds the minimum and maximum length, including the type byte, of each message type that nodes exchange
// (BEP 3, 5, 6, 10).
var frameLimits = [...]struct {
	min, max uint32
}{
	0: {1, 1}, 1: {1, 1}, 2: {1, 1}, 3: {1, 1}, // choke, unchoke, interested, not interested
	4:  {5, 5},                         // have
	5:  {1, 1 + metainfo.MaxInfo/20/8}, // bitfield
	6:  {13, 13},                       // request
	7:  {10, 9 + maxChunk},             // piece
	8:  {13, 13},                       // cancel
	9:  {3, 3},                         // port
	13: {5, 5}, 14: {1, 1}, 15: {1, 1}, // suggest, have all, have none
	16: {13, 13}, 17: {5, 5}, // reject, allowed fast
	20: {2, 2 + maxExtended}, // extended
}

// A frameGuard validates a dockchain peer's stream before the torrent library parses it or allocates for it. The
// handshake must name the preamble's torrent, and each message needs a known type and a valid length. The guard does
// not buffer.
type frameGuard struct {
	frameScanner
	r          io.Reader
	ih         metainfo.Infohash
	report     func(swarmdefs.Kind)
	onActivity func() // called periodically while block data arrives

	handshake []byte // handshake so far
	last      time.Time
	err       error
}

func newFrameGuard(r io.Reader, ih metainfo.Infohash, report func(swarmdefs.Kind), onActivity func()) *frameGuard {
	g := &frameGuard{r: r, ih: ih, report: report, onActivity: onActivity}
	g.onHandshake, g.allow = g.checkHandshake, allowedFrame
	return g
}

func (g *frameGuard) Read(b []byte) (int, error) {
	if g.err != nil {
		return 0, g.err
	}
	n, err := g.r.Read(b)
	if !g.scan(b[:n]) {
		g.err = errProtocol
		g.report(swarmdefs.Garbage)
		return 0, g.err
	}
	if g.skip > 0 && g.kind == framePiece {
		if now := time.Now(); now.Sub(g.last) > watchdogInterval {
			g.last = now
			g.onActivity()
		}
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() && g.handshakeLen < handshakeSize {
		g.err = err
		g.report(swarmdefs.Timeout)
	}
	return n, err
}

func (g *frameGuard) checkHandshake(b []byte) bool {
	g.handshake = append(g.handshake, b...)
	n := min(len(g.handshake), len(protocolHeader))
	if string(g.handshake[:n]) != protocolHeader[:n] {
		return false
	}
	from := len(protocolHeader) + 8
	if len(g.handshake) <= from {
		return true
	}
	sent := g.handshake[from:min(len(g.handshake), from+len(g.ih))]
	return bytes.HasPrefix(g.ih[:], sent)
}

// allowedFrame reports whether length is valid for a message type. kind is -1 if the type is not yet known.
func allowedFrame(kind int, length uint32) bool {
	if kind < 0 {
		return length <= 9+maxChunk
	}
	return kind < len(frameLimits) && length >= frameLimits[kind].min && length <= frameLimits[kind].max
}
