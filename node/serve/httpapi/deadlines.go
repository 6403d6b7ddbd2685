package httpapi

import (
	"errors"
	"io"
	"net/http"
	"time"
)

// liftReadDeadline clears the read deadline once r is fully read. Otherwise the deadline would cancel r's context.
func liftReadDeadline(w http.ResponseWriter, r *http.Request) {
	body := &deadlineBody{r.Body, http.NewResponseController(w)}
	if r.Body == nil || r.ContentLength == 0 {
		body.lift()
	} else {
		r.Body = body
	}
}

// deadlineBody is a request body that clears the read deadline at EOF.
type deadlineBody struct {
	io.ReadCloser
	rc *http.ResponseController
}

func (b *deadlineBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		b.lift()
	}
	return n, err
}

func (b *deadlineBody) lift() { _ = b.rc.SetReadDeadline(time.Time{}) }

// resetWriteDeadline gives the client writeTimeout from now to read the response.
func resetWriteDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout)) // unsupported in process
}
