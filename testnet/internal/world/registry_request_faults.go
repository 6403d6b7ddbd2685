package world

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
)

// A RequestKind selects requests to a registry.
type RequestKind struct {
	name    string
	matches func(*http.Request) bool
}

// The kinds of requests in a pull. A GET of a tag is also a request for a manifest.
var (
	TokenRequest = RequestKind{"a token", func(req *http.Request) bool { return req.URL.Path == "/token" }}
	TagRequest   = RequestKind{"a tag", func(req *http.Request) bool {
		_, kind, ref := route(req)
		return kind == "manifests" && !strings.HasPrefix(ref, "sha256")
	}}
	ManifestRequest = RequestKind{"a manifest", func(req *http.Request) bool {
		_, kind, _ := route(req)
		return kind == "manifests" && req.Method == http.MethodGet
	}}
	BlobRequest = RequestKind{"a blob", func(req *http.Request) bool {
		_, kind, _ := route(req)
		return kind == "blobs"
	}}
)

// RequestFor selects the requests for one blob, at the registry and at its storage.
func RequestFor(d digest.Digest) RequestKind {
	matches := func(req *http.Request) bool { return strings.HasSuffix(req.URL.Path, d.Encoded()) }
	return RequestKind{fmt.Sprintf("%.15s", d), matches}
}

// A RequestFault happens to a single request.
type RequestFault struct {
	name  string
	serve func(w http.ResponseWriter, req *http.Request, answer http.HandlerFunc)
}

// Lost never answers.
func Lost() RequestFault {
	return RequestFault{"is lost", func(_ http.ResponseWriter, req *http.Request, _ http.HandlerFunc) {
		_, _ = io.Copy(io.Discard, req.Body) // only then does the server notice that the client hangs up
		<-req.Context().Done()
	}}
}

// Late waits for d, and then sends the answer that was right when the request arrived.
func Late(d time.Duration) RequestFault {
	serve := func(w http.ResponseWriter, req *http.Request, answer http.HandlerFunc) {
		if retry.Sleep(req.Context(), d) {
			answer(w, req)
		}
	}
	return RequestFault{fmt.Sprint("is late by ", d), serve}
}

// Cut closes the connection after half of the body. Without a body of known length, it does so before the header.
func Cut() RequestFault {
	return RequestFault{"is cut", func(w http.ResponseWriter, req *http.Request, answer http.HandlerFunc) {
		answer(&halfWriter{ResponseWriter: w}, req)
		panic(http.ErrAbortHandler)
	}}
}

// WrongStatus answers with an error.
func WrongStatus(status int) RequestFault {
	return RequestFault{fmt.Sprint("gets ", status), func(w http.ResponseWriter, req *http.Request, _ http.HandlerFunc) {
		writeError(w, req, status)
	}}
}

// BreakRequest applies a fault to the nth request of a kind from now on, counted from 1.
func (r *Registry) BreakRequest(kind RequestKind, nth int64, f RequestFault) (undo func()) {
	var seen atomic.Int64
	what := fmt.Sprintf("has a fault: request %d for %s %s", nth, kind.name, f.name)
	return r.Intercept(what, func(w http.ResponseWriter, req *http.Request) bool {
		if !kind.matches(req) || seen.Add(1) != nth {
			return false
		}
		r.w.Logf("%s %.40s %s %s", req.Method, req.URL.Path, req.Header.Get("Range"), f.name)
		f.serve(w, req, r.handlerFor(req))
		return true
	})
}

// AfterRequest calls f with a delay after the next request of a kind, unless undo is called first.
func (r *Registry) AfterRequest(kind RequestKind, delay time.Duration, f func()) (undo func()) {
	var seen, undone atomic.Bool
	remove := r.Intercept("awaits a request for "+kind.name, func(_ http.ResponseWriter, req *http.Request) bool {
		if kind.matches(req) && !seen.Swap(true) {
			time.AfterFunc(delay, func() {
				if !undone.Load() {
					f()
				}
			})
		}
		return false
	})
	return func() {
		undone.Store(true)
		remove()
	}
}

// A halfWriter fails after half of the response's Content-Length.
type halfWriter struct {
	http.ResponseWriter
	written int
}

func (w *halfWriter) Write(b []byte) (int, error) {
	length, err := strconv.Atoi(w.Header().Get("Content-Length"))
	if err != nil {
		return 0, err
	}
	n, err := w.ResponseWriter.Write(b[:min(len(b), length/2-w.written)])
	w.written += n
	if err == nil && n < len(b) {
		_ = http.NewResponseController(w.ResponseWriter).Flush() // the connection is about to close
		err = io.ErrShortWrite
	}
	return n, err
}

// Unwrap is for [http.ResponseController].
func (w *halfWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
