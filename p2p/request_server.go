package p2p

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Handler answers one kind of request from a peer. If its error wraps a sentinel that has a protocol code, such as
// ErrNotFound, the peer receives that code and the error text. For any other error the peer receives only the code
// "internal".
type Handler func(ctx context.Context, from peer.ID, req []byte) ([]byte, error)

type operation struct {
	max    int
	handle func(ctx context.Context, from network.Conn, req []byte) ([]byte, error)
}

// requestServer answers direct requests.
type requestServer struct {
	cfg   Config
	log   *slog.Logger
	stats *counters

	mu       sync.Mutex
	ops      map[string]operation
	inFlight map[peer.ID]int // number of requests being answered, for each peer
	total    int
}

func newRequestServer(cfg Config, log *slog.Logger, stats *counters) *requestServer {
	return &requestServer{cfg: cfg, log: log, stats: stats, ops: map[string]operation{}, inFlight: map[peer.ID]int{}}
}

// Handle registers f as the handler of requests named op. Responses are limited to max bytes or MaxAnswer, whichever
// is smaller. Both the sender and the receiver reject a longer response.
func (h *Host) Handle(op string, max int, f func(ctx context.Context, from peer.ID, req []byte) ([]byte, error)) {
	h.server.add(op, max, func(ctx context.Context, from network.Conn, req []byte) ([]byte, error) {
		return f(ctx, from.RemotePeer(), req)
	})
}

func (s *requestServer) add(op string, max int, f func(ctx context.Context, from network.Conn, req []byte) ([]byte, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ops[op] = operation{min(max, MaxAnswer), f}
}

func (s *requestServer) op(name string) (operation, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	op, ok := s.ops[name]
	return op, ok
}

// acquire reserves a request slot for the peer and reports whether one was free.
func (s *requestServer) acquire(from peer.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inFlight[from] >= s.cfg.RequestsPerPeer || s.total >= s.cfg.Requests {
		return false
	}
	s.inFlight[from]++
	s.total++
	return true
}

func (s *requestServer) release(from peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.total--
	if s.inFlight[from]--; s.inFlight[from] == 0 {
		delete(s.inFlight, from)
	}
}

// serve reads one request from the stream, runs its handler and writes the response.
func (s *requestServer) serve(stream network.Stream) {
	from := stream.Conn().RemotePeer()
	if !s.acquire(from) {
		s.stats.refused.Add(1)
		s.respond(stream, nil, fmt.Errorf("%w: too many requests at once", ErrBusy))
		return
	}
	defer s.release(from)

	stream.SetReadDeadline(time.Now().Add(s.cfg.RequestTimeout))
	name, req, err := readMessage(stream, func(name string) (int, error) {
		if _, ok := s.op(name); !ok {
			return 0, ErrUnknownOp
		}
		return MaxRequest, nil
	})
	if err != nil {
		s.stats.broken.Add(1)
		s.log.Debug("direct request refused", "peer", from, "err", err)
		s.respond(stream, nil, err)
		return
	}
	res, err := s.handle(stream.Conn(), name, req)
	if s.respond(stream, res, err) {
		s.stats.served.Add(1)
	} else {
		s.stats.broken.Add(1)
	}
}

func (s *requestServer) handle(from network.Conn, name string, req []byte) ([]byte, error) {
	op, _ := s.op(name)
	ctx, cancel := context.WithTimeout(context.Background(), s.cfg.RequestTimeout)
	defer cancel()
	res, err := op.handle(ctx, from, req)
	if err == nil && len(res) > op.max {
		res, err = nil, fmt.Errorf("answering %s: %w: %d bytes, limit is %d", name, ErrInternal, len(res), op.max)
	}
	if code, _ := codeOf(err); err != nil && code == "internal" {
		s.log.Warn("cannot answer a direct request", "peer", from.RemotePeer(), "op", name, "err", err)
	}
	return res, err
}

// respond writes res, or an error response if err is not nil, and closes the stream. It reports whether both steps
// succeeded.
func (s *requestServer) respond(stream network.Stream, res []byte, err error) bool {
	code := codeOK
	if err != nil {
		var text string
		code, text = codeOf(err)
		res = []byte(text)
	}
	msg := appendFrame(make([]byte, 0, len(res)+16), []byte(code))
	msg = appendFrame(msg, res)
	stream.SetWriteDeadline(time.Now().Add(s.cfg.RequestTimeout))
	if _, err := stream.Write(msg); err != nil {
		stream.Reset()
		return false
	}
	return stream.Close() == nil
}
