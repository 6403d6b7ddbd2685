package world

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// These limits and the rules below are those of containerd 2.3 for its last host. See resolver.go, httpreadseeker.go
// and registry.go in its package core/remotes/docker.
const (
	maxAttempts     = 5
	maxEmptyResumes = 3
	reconnectPause  = 50 * time.Millisecond
	headerTimeout   = 30 * time.Second
)

// errToken marks a failed request for a token. containerd remembers that failure for the rest of the pull.
var errToken = errors.New("getting a token")

// sendWithRetries is sendWithToken with containerd's retries, if the client has them.
func (s *session) sendWithRetries(
	ctx context.Context, e endpoint, method, url string, header http.Header,
) (*http.Response, error) {
	lastStatus := 0
	for attempt := 1; ; attempt++ {
		res, err := s.sendWithToken(ctx, e, method, url, header)
		if err == nil || !s.retries || attempt == maxAttempts || errors.Is(err, errToken) {
			return res, err
		}
		refusal, isRefusal := errors.AsType[*statusError](err)
		switch {
		case isRefusal && isRetried(refusal.status, lastStatus):
			lastStatus = refusal.status
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			retry.Sleep(ctx, reconnectPause)
		default: // also after headerTimeout, whose error counts as context.DeadlineExceeded
			return nil, err
		}
	}
}

func isRetried(status, lastStatus int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests:
		return true
	case http.StatusInternalServerError, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return status != lastStatus
	}
	return false
}

// A resumingBody requests the rest of a response that was cut.
type resumingBody struct {
	io.ReadCloser
	reopen       func(byteRange string) (*http.Response, error)
	offset       int64
	emptyResumes int
}

// rangeStart returns the offset of a response's first byte.
func rangeStart(res *http.Response) (offset int64) {
	_, _ = fmt.Sscanf(res.Header.Get("Content-Range"), "bytes %d-", &offset) // 0 without the header
	return offset
}

func (b *resumingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.offset += int64(n)
	if n > 0 {
		b.emptyResumes = 0
	}
	if !errors.Is(err, io.ErrUnexpectedEOF) || b.emptyResumes == maxEmptyResumes {
		return n, err
	}
	if n == 0 {
		b.emptyResumes++
	}
	_ = b.Close()
	res, err := b.reopen(fmt.Sprintf("bytes=%d-", b.offset))
	if err != nil {
		return n, fmt.Errorf("resuming: %w", err)
	}
	b.ReadCloser = res.Body
	_, err = io.CopyN(io.Discard, res.Body, b.offset-rangeStart(res))
	return n, err
}
