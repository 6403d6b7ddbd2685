package p2p

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-varint"
)

// A lengthGuardHost puts a [lengthGuard] on every stream that it opens or accepts.
//
// The DHT and gossip libraries need it, because they read messages with the varint reader of go-msgio v0.3.0. That
// reader converts a peer's length to int unchecked. On 32 bits the result can be negative, and the reader panics.
// The other protocols of libp2p use readers that check the length.
type lengthGuardHost struct{ host.Host }

// NewStream implements host.Host.
func (h lengthGuardHost) NewStream(ctx context.Context, to peer.ID, ids ...protocol.ID) (network.Stream, error) {
	s, err := h.Host.NewStream(ctx, to, ids...)
	if err != nil {
		return nil, err
	}
	return &lengthGuard{Stream: s}, nil
}

// SetStreamHandler implements host.Host.
func (h lengthGuardHost) SetStreamHandler(id protocol.ID, handle network.StreamHandler) {
	h.Host.SetStreamHandler(id, func(s network.Stream) { handle(&lengthGuard{Stream: s}) })
}

// SetStreamHandlerMatch implements host.Host.
func (h lengthGuardHost) SetStreamHandlerMatch(id protocol.ID, match func(protocol.ID) bool, handle network.StreamHandler) {
	h.Host.SetStreamHandlerMatch(id, match, func(s network.Stream) { handle(&lengthGuard{Stream: s}) })
}

// A lengthGuard is a stream of messages that each begin with their length as a uvarint. Reading fails at a length that
// is malformed or does not fit a 32-bit int. The guard does not buffer.
type lengthGuard struct {
	network.Stream
	prefix []byte // the part of the next length that has arrived
	left   int    // unread bytes of the current message
	// err is the first error, which every later read returns too. Gossip reads on after an error in a length, and would
	// otherwise take bytes for a length that the guard takes for a message.
	err error
}

// Read implements io.Reader.
func (g *lengthGuard) Read(b []byte) (n int, _ error) {
	if g.err != nil {
		return 0, g.err
	}
	n, g.err = g.Stream.Read(b)
	if err := g.scan(b[:n]); err != nil {
		n, g.err = 0, err
	}
	return n, g.err
}

// scan checks the lengths in b, the next bytes of the stream.
func (g *lengthGuard) scan(b []byte) error {
	for len(b) > 0 {
		if n := min(g.left, len(b)); n > 0 {
			g.left -= n
			b = b[n:]
			continue
		}
		g.prefix = append(g.prefix, b[0])
		b = b[1:]
		switch length, _, err := varint.FromUvarint(g.prefix); {
		case errors.Is(err, varint.ErrUnderflow): // the length goes on
		case err != nil:
			return fmt.Errorf("%w: length: %w", ErrBadFrame, err)
		case length > math.MaxInt32:
			return fmt.Errorf("%w: message of %d bytes", ErrTooLarge, length)
		default:
			g.prefix, g.left = g.prefix[:0], int(length)
		}
	}
	return nil
}
