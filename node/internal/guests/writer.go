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
	// step is sent at once, and a guest must take it in three times the door's patience.
	step = 512 << 10
	// headBytes stands for the header of an answer in the count of the day.
	headBytes = 512
	// askEvery is how often a long answer looks whether its image is still shown.
	askEvery = time.Second
)

var errCut = errors.New("the answer may not go on")

// writer counts what a guest gets, holds it to the limits, and leaves it to the system to send files.
type writer struct {
	http.ResponseWriter
	ctx    context.Context //nolint:containedctx // of its request
	door   *Door
	rc     *http.ResponseController
	status int // 0: the head has not gone
	sent   int64

	// Of a blob: whether an answer of some size may begin, and whether it may go on.
	admits func(size int64) bool
	goesOn func() bool
}

func newWriter(ctx context.Context, w http.ResponseWriter, d *Door) *writer {
	return &writer{ResponseWriter: w, ctx: ctx, door: d, rc: http.NewResponseController(w)}
}

// WriteHeader sends nothing where the answer is not admitted, so that a refusal can take its place.
func (w *writer) WriteHeader(status int) {
	size, _ := strconv.ParseInt(w.Header().Get("Content-Length"), 10, 64)
	if status < http.StatusMultipleChoices && w.admits != nil && !w.admits(size) {
		w.Header().Del("Content-Range")
		return
	}
	w.status = status
	w.door.traffic.add(headBytes)
	w.extend()
	w.ResponseWriter.WriteHeader(status)
}

func (w *writer) Write(b []byte) (int, error) {
	if w.status == 0 {
		return 0, errCut
	}
	n, err := w.ResponseWriter.Write(b)
	w.count(int64(n))
	return n, err
}

func (w *writer) count(n int64) {
	w.sent += n
	w.door.traffic.add(n)
}

func (w *writer) extend() {
	_ = w.rc.SetWriteDeadline(time.Now().Add(3 * w.door.Patience)) // recorders have none
}

// ReadFrom sends a file in steps. http.ServeContent limits it to its range.
func (w *writer) ReadFrom(src io.Reader) (total int64, err error) {
	file, ok := src.(*io.LimitedReader)
	if !ok || w.status == 0 {
		return 0, errCut
	}
	for asked := time.Now(); file.N > 0; {
		rate, paused := w.door.Rate()
		size, err := w.door.traffic.await(w.ctx, rate, min(file.N, step))
		if err != nil {
			return total, err
		}
		if time.Since(asked) > askEvery {
			if asked = time.Now(); !w.goesOn() {
				return total, errCut
			}
		}
		if paused || !w.door.traffic.hasRoom(size) {
			return total, errCut
		}
		w.extend()
		n, err := io.Copy(w.ResponseWriter, &io.LimitedReader{R: file.R, N: size})
		w.count(n)
		total, file.N = total+n, file.N-n
		if err != nil || n < size {
			return total, err
		}
	}
	return total, nil
}
