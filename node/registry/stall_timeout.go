package registry

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

// Steps in which a client must go on.
const (
	readStep  = 64 << 10
	writeStep = 512 << 10
)

// stallReader reads a body, and gives up when a step of it takes too long. What
// goes wrong is an errClient.
type stallReader struct {
	r     io.Reader
	rc    *http.ResponseController
	stall time.Duration
	left  int // bytes of this step
}

// body is the request's, to be read as long as it goes on coming. The deadline of
// the server, which is for short requests, is lifted by it.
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

// stallWriter is a ResponseWriter that gives up when a step of a long answer is not
// taken. It leaves it to the system to send files.
type stallWriter struct {
	http.ResponseWriter
	rc          *http.ResponseController
	stall       time.Duration
	wroteHeader bool // the head has gone
	status      int
	count       func(n int64) // what the client gets of the content; nil: nobody counts
}

func newStallWriter(w http.ResponseWriter, stall time.Duration) *stallWriter {
	return &stallWriter{ResponseWriter: w, rc: http.NewResponseController(w), stall: stall}
}

// Unwrap is for http.ResponseController.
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

// send sends b, which stands for n bytes of the content.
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

// extend gives the client time for another step. The server's deadline began with
// the request, which may have been a long one.
func (w *stallWriter) extend() {
	_ = w.rc.SetWriteDeadline(time.Now().Add(w.stall)) // not supported by recorders
}

// clearDeadlines lifts the server's deadlines, which are for short answers.
func (w *stallWriter) clearDeadlines() {
	_ = w.rc.SetReadDeadline(time.Time{}) // not supported by recorders
	_ = w.rc.SetWriteDeadline(time.Time{})
}

// ReadFrom sends a file in steps, and anything else as it comes, however long the
// next byte takes.
func (w *stallWriter) ReadFrom(src io.Reader) (total int64, err error) {
	w.wroteHeader = true
	left := int64(1) << 62
	if lr, ok := src.(*io.LimitedReader); ok { // of a range: the system wants the file itself
		left = lr.N
		src = lr.R
		defer func() { lr.N -= total }()
	}
	if _, ok := src.(*os.File); !ok {
		_ = w.rc.Flush() // the head goes out, however long the first byte takes
		// A struct of its own, so that io.Copy does not come back here.
		return io.Copy(struct{ io.Writer }{flushWriter{w}}, io.LimitReader(src, left))
	}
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

// flushWriter sends at once what is written: of a blob on its way a few bytes may be all for long,
// and a client waits for the head of the answer.
type flushWriter struct{ *stallWriter }

func (p flushWriter) Write(b []byte) (int, error) {
	n, err := p.stallWriter.Write(b)
	if ferr := p.rc.Flush(); err == nil && !errors.Is(ferr, http.ErrNotSupported) {
		err = ferr
	}
	return n, err
}
