package p2p

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Request sends a direct request to a peer, connecting first if needed, and returns the response. Error responses are
// of type *RemoteError. The size limit is that of this node's own handler for op, or else MaxAnswer. The request times
// out after at most twice Config.RequestTimeout.
func (h *Host) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	if !isToken(op) || len(req) > MaxRequest {
		return nil, fmt.Errorf("requesting %q with %d bytes: %w", op, len(req), ErrTooLarge)
	}
	h.stats.sent.Add(1)
	res, err := h.request(ctx, to, op, req)
	if err != nil {
		h.stats.failed.Add(1)
		return nil, fmt.Errorf("requesting %s from %s: %w", op, to, oneLine(err))
	}
	return res, nil
}

func (h *Host) request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	if h.bans.has(to) {
		return nil, ErrBlocked
	}
	ctx, cancel := context.WithTimeout(ctx, 2*h.cfg.RequestTimeout)
	defer cancel()
	h.used.add(to)
	stream, err := h.routed.NewStream(allowRelay(ctx, "request"), to, h.syncProto)
	if err != nil {
		return nil, err
	}
	defer stream.Reset() // a no-op when both sides are done
	defer h.conns.acquire(stream.Conn()).release()
	stop := context.AfterFunc(ctx, func() { stream.Reset() })
	defer stop()
	if d, ok := ctx.Deadline(); ok {
		stream.SetDeadline(d)
	}
	code, res, err := roundTrip(stream, op, req, h.responseLimit(op))
	switch {
	case ctx.Err() != nil && err != nil:
		return nil, fmt.Errorf("%w: %w", ctx.Err(), err)
	case errors.Is(err, os.ErrDeadlineExceeded): // the stream's deadline fired before the context's
		return nil, fmt.Errorf("%w: %w", context.DeadlineExceeded, err)
	case err != nil:
		return nil, err
	case code != codeOK:
		return nil, &RemoteError{Peer: to, Code: code, Text: printable(string(res), maxErrorText)}
	}
	return res, nil
}

// roundTrip sends the request req for the operation op, and returns the response's code and payload. max limits a
// successful response's payload, in bytes. A peer that refuses a request may stop reading it, so a failed write is
// reported only if there is no response either.
func roundTrip(stream network.Stream, op string, req []byte, max int) (string, []byte, error) {
	msg := appendFrame(make([]byte, 0, len(op)+len(req)+8), []byte(op))
	msg = appendFrame(msg, req)
	_, writeErr := stream.Write(msg)
	if writeErr == nil {
		writeErr = stream.CloseWrite()
	}
	code, res, err := readMessage(stream, func(code string) (int, error) {
		if code == codeOK {
			return max, nil
		}
		return maxErrorText, nil
	})
	if err != nil {
		if writeErr != nil {
			err = fmt.Errorf("%w (writing request: %w)", err, writeErr)
		}
		return "", nil, err
	}
	return code, res, nil
}

func (h *Host) responseLimit(op string) int {
	if o, ok := h.server.op(op); ok {
		return o.max
	}
	return MaxAnswer
}
