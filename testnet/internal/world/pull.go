package world

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// Errors of a pull.
var (
	ErrWrongBytes = errors.New("wrong bytes")
	ErrHungUp     = errors.New("the client hung up")
	ErrTimeout    = errors.New("the pull hangs")
)

// A Pull is a running or finished pull. Read its fields after Wait. Its checks wait by themselves.
type Pull struct {
	Began   time.Time
	Took    time.Duration
	Digest  digest.Digest // what the name resolved to, even if the pull then failed
	Warning string        // the Warning header of that answer
	Err     error

	t        testing.TB
	what     string
	received atomic.Int64
	cancel   context.CancelCauseFunc
	done     chan struct{}
}

// Wait waits for the end of the pull.
func (p *Pull) Wait() *Pull {
	<-p.done
	return p
}

// HangUp closes the client's connections.
func (p *Pull) HangUp() {
	p.cancel(ErrHungUp)
	p.Wait()
}

// Received returns how many bytes of manifests and blobs have arrived so far.
func (p *Pull) Received() int64 { return p.received.Load() }

// Status returns the HTTP status with which the pull failed, or 0.
func (p *Pull) Status() int {
	if refusal, ok := errors.AsType[*statusError](p.Wait().Err); ok {
		return refusal.status
	}
	return 0
}

// Challenge returns the WWW-Authenticate header with which the pull failed, or "".
func (p *Pull) Challenge() string {
	if refusal, ok := errors.AsType[*statusError](p.Wait().Err); ok {
		return refusal.challenge
	}
	return ""
}

// String describes a finished pull.
func (p *Pull) String() string {
	took := p.Took.Round(time.Millisecond)
	if p.Err != nil {
		return fmt.Sprintf("%s: failed after %v: %v", p.what, took, p.Err)
	}
	return strings.TrimSpace(fmt.Sprintf("%s: got %.15s after %v %s", p.what, p.Digest, took, p.Warning))
}

// Got reports whether the client has received img completely.
func (p *Pull) Got(img *Image) bool { return p.Wait().Err == nil && p.Digest == img.Root.Digest }

// WantImage checks that the client has received img completely.
func (p *Pull) WantImage(img *Image) *Pull {
	p.t.Helper()
	return p.want(p.Got(img), "%.15s", img.Root.Digest)
}

// WantWithin checks that the pull took at most d.
func (p *Pull) WantWithin(d time.Duration) *Pull {
	p.t.Helper()
	return p.want(p.Wait().Took <= d, "at most %v", d)
}

// WantWarning checks that the node marked its answer as old.
func (p *Pull) WantWarning() *Pull {
	p.t.Helper()
	return p.want(p.Wait().Warning != "", "a warning")
}

// WantStatus checks that the pull failed with an HTTP status.
func (p *Pull) WantStatus(status int) *Pull {
	p.t.Helper()
	return p.want(p.Status() == status, "status %d", status)
}

// WantNothing checks that the client was refused, and received no byte.
func (p *Pull) WantNothing() *Pull {
	p.t.Helper()
	return p.want(p.Status() != 0 && p.Received() == 0, "a refusal before the first byte")
}

func (p *Pull) want(ok bool, format string, args ...any) *Pull {
	p.t.Helper()
	if !ok {
		p.t.Errorf("%s; want %s", p, fmt.Sprintf(format, args...))
	}
	return p
}

// Pulls are pulls that run at the same time.
type Pulls []*Pull

// WantImage checks that all clients have received img completely.
func (all Pulls) WantImage(img *Image) Pulls {
	for _, p := range all {
		p.t.Helper()
		p.WantImage(img)
	}
	return all
}

// WantWithin checks that each pull took at most d.
func (all Pulls) WantWithin(d time.Duration) Pulls {
	for _, p := range all {
		p.t.Helper()
		p.WantWithin(d)
	}
	return all
}
