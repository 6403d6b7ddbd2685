package p2p

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	codeOK       = "ok"
	maxErrorText = 512 // maximum bytes of text in an error response
)

// RemoteError is an error response from a peer. errors.Is matches the sentinel error of its code.
type RemoteError struct {
	Peer peer.ID
	Code string // "not-found", "busy", "bad-request", "too-large", "denied", "unknown-op" or "internal"
	Text string // the peer's error message: printable ASCII, at most 512 bytes
}

func (e *RemoteError) Error() string {
	if e.Text == "" {
		return fmt.Sprintf("peer %s answers %s", e.Peer, e.Code)
	}
	return fmt.Sprintf("peer %s answers %s: %q", e.Peer, e.Code, e.Text)
}

// Refusal does nothing. It lets packages that do not import p2p distinguish an error response from no response.
func (e *RemoteError) Refusal() {}

// Unwrap returns the sentinel error for e.Code, such as ErrNotFound for "not-found".
func (e *RemoteError) Unwrap() error { return sentinelOf(e.Code) }

func sentinelOf(code string) error {
	switch code {
	case "not-found":
		return ErrNotFound
	case "busy":
		return ErrBusy
	case "bad-request":
		return ErrBadRequest
	case "too-large":
		return ErrTooLarge
	case "denied":
		return ErrDenied
	case "unknown-op":
		return ErrUnknownOp
	default:
		return ErrInternal
	}
}

// codeOf returns the response code and text for err. The text of internal errors is not disclosed.
func codeOf(err error) (code, text string) {
	switch {
	case errors.Is(err, ErrNotFound):
		code = "not-found"
	case errors.Is(err, ErrBusy):
		code = "busy"
	case errors.Is(err, ErrBadRequest), errors.Is(err, ErrBadFrame):
		code = "bad-request"
	case errors.Is(err, ErrTooLarge):
		code = "too-large"
	case errors.Is(err, ErrDenied):
		code = "denied"
	case errors.Is(err, ErrUnknownOp):
		code = "unknown-op"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "internal", "took too long"
	default:
		return "internal", ""
	}
	return code, printable(err.Error(), maxErrorText)
}
