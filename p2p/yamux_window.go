package p2p

import (
	"context"
	"reflect"
	"sync"
	"time"
	"unsafe"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-yamux/v5"
)

// Receive windows of yamux streams start at 256 KiB and double when half a window is read within four round trips.
//
// yamux's own auto-tuning has a bug: when a window grows, the bytes read so far are counted as granted but are not
// (v5.1.0, the first delta in sendWindowUpdate). A 16 MiB window thus loses half its size. Since credit is granted in
// halves, the sender then stalls before every update, for a round trip plus queueing delay. So yamux's growth is
// disabled, and this file grows the window between grants by setting an unexported field.
const (
	maxWindow = 16 << 20 // largest receive window of a stream, in bytes
	// A window grows if half of it is read within growRoundTrips round trips. The round-trip time is clamped to
	// [minRoundTrip, maxRoundTrip], because at a LAN's 0.1 ms no window would grow.
	growRoundTrips = 4
	minRoundTrip   = 10 * time.Millisecond
	maxRoundTrip   = time.Second
	// lossyRoundTrips multiplies the measured round-trip time, to allow for stalls after packet loss.
	lossyRoundTrips = 2
	// windowPriority is the priority of memory reservations for windows. As in yamux, they may use up to half of a
	// peer's memory limit.
	windowPriority = 128
)

// windowField is the offset of recvWindow in yamux.Stream. windowKnown is false if that field no longer exists.
var windowField, windowKnown = func() (offset uintptr, known bool) {
	f, ok := reflect.TypeFor[yamux.Stream]().FieldByName("recvWindow")
	return f.Offset, ok && f.Type.Kind() == reflect.Uint32 && len(f.Index) == 1
}()

// OpenStream implements network.MuxedConn.
func (c *muxedConn) OpenStream(ctx context.Context) (network.MuxedStream, error) {
	s, err := c.MuxedConn.OpenStream(ctx)
	if err != nil {
		return nil, err
	}
	return c.wrapStream(s), nil
}

// AcceptStream implements network.MuxedConn.
func (c *muxedConn) AcceptStream() (network.MuxedStream, error) {
	s, err := c.MuxedConn.AcceptStream()
	if err != nil {
		return nil, err
	}
	return c.wrapStream(s), nil
}

// wrapStream adds window growth to s, whose libp2p type is convertible to *yamux.Stream.
func (c *muxedConn) wrapStream(s network.MuxedStream) network.MuxedStream {
	v := reflect.ValueOf(s)
	if !windowKnown || v.Kind() != reflect.Pointer || !v.Type().ConvertibleTo(reflect.TypeFor[*yamux.Stream]()) {
		return s
	}
	return &muxedStream{
		MuxedStream: s, conn: c,
		window: (*uint32)(unsafe.Add(v.UnsafePointer(), windowField)),
		since:  time.Now(),
	}
}

// A muxedStream is a yamux stream with a growing receive window. Only the stream's single reader accesses the window,
// so it needs no lock.
type muxedStream struct {
	network.MuxedStream
	conn   *muxedConn
	window *uint32 // points to yamux's recvWindow, in bytes
	read   uint32  // bytes read since the last decision on whether to grow the receive window
	since  time.Time

	mu    sync.Mutex
	span  network.ResourceScopeSpan // memory reserved for growing the receive window; nil until needed
	ended bool
}

// Read implements network.MuxedStream.
func (s *muxedStream) Read(b []byte) (int, error) {
	n, err := s.MuxedStream.Read(b)
	if s.read += uint32(n); s.read >= *s.window/2 {
		now := time.Now()
		if *s.window < maxWindow && now.Sub(s.since) < growRoundTrips*s.conn.roundTrip() && s.reserve(*s.window) {
			*s.window *= 2 // granted with the next Read
		}
		s.read, s.since = 0, now
	}
	return n, err
}

func (c *muxedConn) roundTrip() time.Duration {
	return min(max(minRoundTrip, lossyRoundTrips*c.session.RTT()), maxRoundTrip)
}

// reserve charges n more bytes of receive window to the peer's memory limit, and reports whether that succeeded.
func (s *muxedStream) reserve(n uint32) bool {
	if s.conn.scope == nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return false
	}
	if s.span == nil {
		span, err := s.conn.scope.BeginSpan()
		if err != nil {
			return false
		}
		s.span = span
	}
	return s.span.ReserveMemory(int(n), windowPriority) == nil
}

// end releases the memory reserved for the window.
func (s *muxedStream) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	if s.span != nil {
		s.span.Done()
		s.span = nil
	}
}

// Close implements network.MuxedStream.
func (s *muxedStream) Close() error {
	defer s.end()
	return s.MuxedStream.Close()
}

// Reset implements network.MuxedStream.
func (s *muxedStream) Reset() error {
	defer s.end()
	return s.MuxedStream.Reset()
}

// ResetWithError implements network.MuxedStream.
func (s *muxedStream) ResetWithError(code network.StreamErrorCode) error {
	defer s.end()
	return s.MuxedStream.ResetWithError(code)
}
