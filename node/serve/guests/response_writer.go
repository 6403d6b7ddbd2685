package guests

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"
)

const (
	// chunkSize is the maximum size of one write. A guest must read it within three times Config.Patience.
	chunkSize = 512 << 10
	// trickleSize is how many bytes at a time are sent to a download that is queued behind the concurrency limits, so
	// that clients and proxies do not time out.
	trickleSize = 1 << 10
	// headerBytes is the estimated size of a response header, charged to the daily traffic limit.
	headerBytes = 512
	// recheckInterval is how often a long download checks that its image may still be served to the public.
	recheckInterval = time.Second
)

var errAborted = errors.New("response aborted")

// meteredWriter is a ResponseWriter that counts bytes and enforces the traffic limits, while still allowing sendfile.
type meteredWriter struct {
	http.ResponseWriter
	ctx    context.Context //nolint:containedctx // the request's context
	server *Server
	slot   slot
	rc     *http.ResponseController
	status int // HTTP status of the response; 0 until the header is sent
	sent   int64

	// For blobs, mayStart reports whether a response of the given size may begin, and mayContinue whether it may go
	// on.
	mayStart    func(size int64) bool
	mayContinue func() bool
}

func newMeteredWriter(ctx context.Context, w http.ResponseWriter, d *Server, from *visitor) *meteredWriter {
	return &meteredWriter{
		ResponseWriter: w,
		ctx:            ctx,
		server:         d,
		slot:           slot{server: d, from: from},
		rc:             http.NewResponseController(w),
	}
}

// WriteHeader sends the header, unless the callback w.mayStart rejects a successful response's Content-Length. It then
// sends nothing, so that the handler can still send an error.
func (w *meteredWriter) WriteHeader(status int) {
	size, _ := strconv.ParseInt(w.Header().Get("Content-Length"), 10, 64)
	if status < http.StatusMultipleChoices && w.mayStart != nil && !w.mayStart(size) {
		w.Header().Del("Content-Range")
		return
	}
	w.status = status
	w.server.traffic.add(headerBytes)
	w.extendDeadline()
	w.ResponseWriter.WriteHeader(status)
}

func (w *meteredWriter) Write(b []byte) (int, error) {
	if w.status == 0 {
		return 0, errAborted
	}
	n, err := w.ResponseWriter.Write(b)
	w.count(int64(n))
	return n, err
}

func (w *meteredWriter) count(n int64) {
	w.sent += n
	w.server.traffic.add(n)
}

func (w *meteredWriter) extendDeadline() {
	_ = w.rc.SetWriteDeadline(time.Now().Add(3 * w.server.Patience)) // unsupported by httptest recorders
}

// ReadFrom sends a file in rate-limited chunks. src must be the *io.LimitedReader that http.ServeContent passes.
func (w *meteredWriter) ReadFrom(src io.Reader) (total int64, err error) {
	file, ok := src.(*io.LimitedReader)
	if !ok || w.status == 0 {
		return 0, errAborted
	}
	for asked := time.Now(); file.N > 0; {
		rate, paused := w.server.Rate()
		size, err := w.server.traffic.await(w.ctx, rate, min(file.N, w.slot.nextChunk()))
		if err != nil {
			return total, err
		}
		if time.Since(asked) > recheckInterval {
			if asked = time.Now(); !w.mayContinue() {
				return total, errAborted
			}
		}
		if paused || !w.server.traffic.hasBudget(size) {
			return total, errAborted
		}
		w.extendDeadline()
		n, err := io.Copy(w.ResponseWriter, &io.LimitedReader{R: file.R, N: size})
		w.count(n)
		total, file.N = total+n, file.N-n
		if err != nil || n < size {
			return total, err
		}
		if file.N > 0 && !w.slot.isHeld() {
			if err := w.rc.Flush(); err != nil {
				return total, err
			}
			w.slot.await(w.ctx)
		}
	}
	return total, nil
}
