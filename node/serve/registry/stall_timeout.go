package registry

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

// A client must send readStep bytes, or receive writeStep bytes, within Config.Stall.
const (
	readStep  = 64 << 10
	writeStep = 512 << 10
)

// stallReader reads a request body, and fails if any readStep bytes take too long. Read errors wrap errClient.
type stallReader struct {
	r     io.Reader
	rc    *http.ResponseController
	stall time.Duration
	left  int // bytes left until the deadline is extended
}

// body returns a reader for the request body that times out only if the client stalls. It overrides the server's read
// deadline, which is meant for short requests.
func (r *Registry) body(x *requestState) *stallReader {
	return &stallReader{r: x.req.Body, rc: http.NewResponseController(x.w.ResponseWriter), stall: r.Stall}
}

func (p *stallReader) Read(b []byte) (int, error) {
	if p.left <= 0 {
		if err := p.rc.SetReadDeadline(time.Now().Add(p.stall)); err != nil && !errors.Is(err, http.ErrNotSupported) {
			return 0, err
		}
		p.left = readStep
	}
	n, err := p.r.Read(b)
	p.left -= n
	if err != nil {
		// A deadline that is left would end the request's context later.
		_ = p.rc.SetReadDeadline(time.Time{})
		if !errors.Is(err, io.EOF) {
			err = fmt.Errorf("%w: %w", errClient, err)
		}
	}
	return n, err
}

// stallWriter is a ResponseWriter that times out only if the client stops reading. It preserves sendfile support.
type stallWriter struct {
	http.ResponseWriter
	rc          *http.ResponseController
	stall       time.Duration
	wroteHeader bool
	status      int
	count       func(n int64) // counts the content bytes sent; may be nil
}

func newStallWriter(w http.ResponseWriter, stall time.Duration) *stallWriter {
	return &stallWriter{ResponseWriter: w, rc: http.NewResponseController(w), stall: stall}
}

// Unwrap returns the underlying ResponseWriter, for http.ResponseController.
func (w *stallWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *stallWriter) WriteHeader(status int) {
	w.wroteHeader, w.status = true, status
	w.extend()
	w.ResponseWriter.WriteHeader(status)
}

func (w *stallWriter) Write(b []byte) (int, error) {
	w.wroteHeader = true
	w.extend()
	n, err := w.ResponseWriter.Write(b)
	w.recordSent(int64(n))
	return n, err
}

// send writes b, a possibly compressed part of a blob, to the client. It adds n, the part's uncompressed length, to
// the count of bytes sent.
func (w *stallWriter) send(b []byte, n int64) error {
	w.extend()
	_, err := w.ResponseWriter.Write(b)
	if err == nil {
		w.recordSent(n)
	}
	return err
}

func (w *stallWriter) recordSent(n int64) {
	if w.count != nil && w.status < http.StatusBadRequest {
		w.count(n)
	}
}

// extend moves the write deadline forward by the stall timeout. The server's own deadline counts from the start of the
// request, and may have passed during a long upload.
func (w *stallWriter) extend() {
	_ = w.rc.SetWriteDeadline(time.Now().Add(w.stall)) // unsupported by httptest recorders
}

// clearDeadlines removes the server's read and write deadlines, which are meant for short requests.
func (w *stallWriter) clearDeadlines() {
	_ = w.rc.SetReadDeadline(time.Time{}) // unsupported by httptest recorders
	_ = w.rc.SetWriteDeadline(time.Time{})
}

// ReadFrom sends a file in chunks of writeStep, each with a new deadline. It streams other readers with a flush after
// every write, and does not limit how long they block.
func (w *stallWriter) ReadFrom(src io.Reader) (total int64, err error) {
	w.wroteHeader = true
	left := int64(1) << 62
	if lr, ok := src.(*io.LimitedReader); ok { // unwrap, because sendfile needs the file
		left = lr.N
		src = lr.R
		defer func() { lr.N -= total }()
	}
	if f, ok := src.(*os.File); ok {
		return w.sendFile(f, left)
	}
	_ = w.rc.Flush() // send the header without waiting for data
	if blob, ok := src.(sectionReader); ok {
		if total, err = w.sendSections(blob, left); err != nil {
			return total, err
		}
	}
	n, err := copyStream(flushWriter{w}, io.LimitReader(src, left-total))
	return total + n, err
}

// sendFile sends up to left bytes from the position of src.
func (w *stallWriter) sendFile(src *os.File, left int64) (total int64, err error) {
	for left > 0 {
		w.extend()
		step := min(left, writeStep)
		n, err := io.Copy(w.ResponseWriter, &io.LimitedReader{R: src, N: step})
		w.recordSent(n)
		total += n
		left -= n
		if err != nil || n < step {
			return total, err
		}
	}
	return total, nil
}

// flushWriter flushes after every write. A downloading blob may yield only a few bytes for a long time, and the client
// would time out if they stayed buffered.
type flushWriter struct{ *stallWriter }

func (p flushWriter) Write(b []byte) (int, error) {
	n, err := p.stallWriter.Write(b)
	if ferr := p.rc.Flush(); err == nil && !errors.Is(ferr, http.ErrNotSupported) {
		err = ferr
	}
	return n, err
}
