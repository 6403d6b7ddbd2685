package testnet

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"

	"golang.org/x/time/rate"
)

// A Gate stands before a registry: it counts what is taken from there, holds all of it together
// to a rate, and can fail in its place.
type Gate struct {
	// To is the registry, host:port.
	To string

	mu      sync.Mutex
	failing http.Handler
	counted Counted
	limit   *rate.Limiter // nil: none
}

// Counted is what went through a gate.
type Counted struct {
	Manifests int   // answers to GET that had one
	Blobs     int64 // bytes
}

// chunkSize is what the rate is kept with, in bytes.
const chunkSize = 16 << 10

// Fail has every request answered by something else, until it is nil.
func (g *Gate) Fail(h http.Handler) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failing = h
}

// SetRate bounds the bytes of blobs that go through in a second. 0 is no limit.
func (g *Gate) SetRate(perSecond float64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.limit = nil
	if perSecond > 0 {
		g.limit = rate.NewLimiter(rate.Limit(perSecond), chunkSize)
	}
}

// Silence answers nothing for as long as the client stays.
var Silence = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })

// Status answers with a status alone.
func Status(code int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) })
}

// Counted tells what went through since the last Reset.
func (g *Gate) Counted() Counted {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.counted
}

// Reset counts anew.
func (g *Gate) Reset() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.counted = Counted{}
}

// ServeHTTP lets a request through.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	failing := g.failing
	g.mu.Unlock()
	if failing != nil {
		failing.ServeHTTP(w, r)
		return
	}
	req, err := http.NewRequestWithContext(r.Context(), r.Method, "http://"+g.To+r.URL.RequestURI(), r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	req.Header, req.ContentLength = r.Header.Clone(), r.ContentLength
	req.Host = r.Host // pushes go on where the registry thinks it is
	res, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer res.Body.Close()
	for k, v := range res.Header {
		w.Header()[k] = v
	}
	w.WriteHeader(res.StatusCode)
	if err := g.copyBody(r, w, res); err != nil {
		panic(http.ErrAbortHandler) // so that nobody takes it for the whole
	}
}

// copyBody passes the body on, and counts it.
func (g *Gate) copyBody(r *http.Request, w io.Writer, res *http.Response) error {
	if r.Method != http.MethodGet || res.StatusCode >= http.StatusMultipleChoices {
		_, err := io.Copy(w, res.Body)
		return err
	}
	if strings.Contains(r.URL.Path, "/manifests/") {
		g.count(Counted{Manifests: 1})
	}
	if !strings.Contains(r.URL.Path, "/blobs/") {
		_, err := io.Copy(w, res.Body)
		return err
	}
	buf := make([]byte, chunkSize)
	for {
		n, err := res.Body.Read(buf)
		if n > 0 {
			if err := g.writeLimited(r.Context(), w, buf[:n]); err != nil {
				return err
			}
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (g *Gate) writeLimited(ctx context.Context, w io.Writer, b []byte) error {
	g.mu.Lock()
	limit := g.limit
	g.mu.Unlock()
	if limit != nil {
		if err := limit.WaitN(ctx, len(b)); err != nil {
			return err
		}
	}
	n, err := w.Write(b)
	g.count(Counted{Blobs: int64(n)})
	return err
}

func (g *Gate) count(c Counted) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.counted.Manifests += c.Manifests
	g.counted.Blobs += c.Blobs
}
