package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

// These timeouts apply if Config.Stall is not set.
const (
	// defaultFirstByteTimeout is how long to wait for a registry to start responding. It is long because some
	// registries first scan a blob for viruses, or fill their own cache. Callers that have another source stop waiting
	// sooner.
	defaultFirstByteTimeout = 5 * time.Minute
	defaultIdleTimeout      = 30 * time.Second
)

// pingInterval is how long an HTTP/2 connection may be silent before a ping tests it. The ping distinguishes a dead
// connection from a slow registry.
const pingInterval = 15 * time.Second

// timeouts limit how long a registry may send nothing.
type timeouts struct {
	firstByte time.Duration // longest wait for the response header, and again for the first body byte on success
	idle      time.Duration // longest wait for more data while reading a response body
	isFixed   bool          // no setting changes them
}

func (c Config) timeouts() timeouts {
	if c.Stall > 0 {
		return timeouts{firstByte: c.Stall, idle: c.Stall}
	}
	return timeouts{firstByte: defaultFirstByteTimeout, idle: defaultIdleTimeout}
}

// roundTrip sends req with send, and cancels it if the header or a read of the body takes too long.
func (t timeouts) roundTrip(
	req *http.Request, send func(*http.Request) (*http.Response, error),
) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	timer := t.cancelAfter(t.firstByte, cancel)
	res, err := send(req.WithContext(ctx))
	timer.Stop()
	if err != nil {
		cancel(nil)
		return nil, stallOr(ctx, err)
	}
	body := &timedBody{ReadCloser: res.Body, ctx: ctx, cancel: cancel, timeout: t.idle, limits: t}
	if res.StatusCode < http.StatusMultipleChoices {
		body.timeout = t.firstByte
	}
	res.Body = body
	return res, nil
}

// timedBody is a response body whose reads time out. The time between reads does not count.
type timedBody struct {
	io.ReadCloser
	ctx     context.Context
	cancel  context.CancelCauseFunc
	timeout time.Duration // how long the next Read may block
	limits  timeouts
}

func (b *timedBody) Read(p []byte) (int, error) {
	defer b.limits.cancelAfter(b.timeout, b.cancel).Stop()
	n, err := b.ReadCloser.Read(p)
	if n > 0 {
		b.timeout = b.limits.idle
	}
	if err != nil {
		err = stallOr(b.ctx, err)
	}
	return n, err
}

func (b *timedBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

func (t timeouts) cancelAfter(d time.Duration, cancel context.CancelCauseFunc) *time.Timer {
	return time.AfterFunc(d, func() { cancel(stallError{after: d, isFixed: t.isFixed}) })
}

// stallOr returns the stallError that canceled ctx, or err if there is none.
func stallOr(ctx context.Context, err error) error {
	if stalled, ok := errors.AsType[stallError](context.Cause(ctx)); ok {
		return stalled
	}
	return err
}

// stallError is the net.Error for a registry that sent nothing for too long.
type stallError struct {
	after   time.Duration
	isFixed bool // as in timeouts
}

func (e stallError) Error() string {
	if e.isFixed {
		return fmt.Sprintf("it sent nothing for %s", e.after)
	}
	return fmt.Sprintf("it sent nothing for %s (to wait longer, raise stall in [upstream])", e.after)
}

func (stallError) Unwrap() error   { return os.ErrDeadlineExceeded }
func (stallError) Timeout() bool   { return true }
func (stallError) Temporary() bool { return true }
