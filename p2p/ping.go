package p2p

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	"github.com/multiformats/go-multistream"
	"github.com/quic-go/quic-go"
)

// connStats is what a connection's transport measures by itself.
type connStats struct {
	received, sent uint64        // bytes, of all streams and control frames
	rtt            time.Duration // moving average; 0 until measured
}

func statsOf(c network.Conn) connStats {
	var m *muxedConn
	var q *quic.Conn
	switch {
	case c.As(&m):
		return connStats{m.received.Load(), m.sent.Load(), m.session.RTT()}
	case c.As(&q):
		s := q.ConnectionStats()
		return connStats{s.BytesReceived, s.BytesSent, s.SmoothedRTT}
	}
	return connStats{}
}

// probeConn makes a live peer send something on c. It reports whether the probe could be attempted, which this node's
// stream limits can prevent.
func probeConn(ctx context.Context, c network.Conn) bool {
	var m *muxedConn
	if c.As(&m) {
		_, _ = m.session.Ping() // needs no stream, and overtakes queued frames
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, deadAfter*livenessTick)
	defer cancel()
	return !errors.Is(pingConn(ctx, c), network.ErrResourceLimitExceeded)
}

// pingConn pings the peer (github.com/libp2p/specs, ping) over c specifically, because another connection to the peer
// may be alive while c is dead.
func pingConn(ctx context.Context, c network.Conn) error {
	s, err := c.NewStream(ctx)
	if err != nil {
		return err
	}
	defer s.Reset()
	if d, ok := ctx.Deadline(); ok {
		s.SetDeadline(d)
	}
	var sent, got [ping.PingSize]byte
	rand.Read(sent[:])
	ended := context.AfterFunc(ctx, func() { s.Reset() })
	defer ended()
	if err := multistream.SelectProtoOrFail(ping.ID, s); err != nil {
		return err
	}
	if _, err := s.Write(sent[:]); err != nil {
		return err
	}
	if _, err := io.ReadFull(s, got[:]); err != nil {
		return err
	}
	if !bytes.Equal(sent[:], got[:]) {
		return io.ErrUnexpectedEOF
	}
	return nil
}
