package api

import (
	"errors"
	"io"
	"net/http"
	"time"
)

// The server's deadlines are for a request to come and for an answer to be taken, and count from the
// beginning of the request. What lies between may take as long as it needs: to verify a journal of a
// gigabyte takes minutes on a small machine.

// liftReadDeadline lifts the read deadline once a request has come whole. Left there, it would end the request's
// context.
func liftReadDeadline(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := &deadlineBody{r.Body, http.NewResponseController(w)}
		if r.Body == nil || r.ContentLength == 0 {
			body.lift()
		} else {
			r.Body = body
		}
		next.ServeHTTP(w, r)
	})
}

// deadlineBody is the body of a request, until its end.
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

func (b *deadlineBody) lift() { _ = b.rc.SetReadDeadline(time.Time{}) } // in process there is none

// resetWriteDeadline has the time to take an answer begin now.
func resetWriteDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout)) // in process there is none
}
