package testnet

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"

	"golang.org/x/time/rate"
)

// A Gate is a reverse proxy in front of a registry. It counts downloads, limits their combined rate, and can simulate
// failures.
type Gate struct {
	// To is the host:port of the registry.
	To string

	mu      sync.Mutex
	failing http.Handler
	counted Counted
	limit   *rate.Limiter // limits the download rate of blobs; nil means unlimited
}

// Counted holds the download counters of a [Gate].
type Counted struct {
	Manifests int   // successful GET requests for manifests
	Blobs     int64 // bytes of blobs downloaded
}

// chunkSize is the buffer and burst size for rate limiting, in bytes.
const chunkSize = 16 << 10

// Fail makes h handle all requests instead of the registry. A nil h restores proxying.
func (g *Gate) Fail(h http.Handler) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failing = h
}

// SetRate limits blob downloads to the given bytes per second. Zero means unlimited.
func (g *Gate) SetRate(perSecond float64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.limit = nil
	if perSecond > 0 {
		g.limit = rate.NewLimiter(rate.Limit(perSecond), chunkSize)
	}
}

// Silence is a handler that never responds. It returns when the client disconnects.
var Silence = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })

// Status returns a handler that responds with the given status code and no body.
func Status(code int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) })
}

// Counted returns the downloads counted since the last Reset.
func (g *Gate) Counted() Counted {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.counted
}

// Reset sets the download counters to zero.
func (g *Gate) Reset() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.counted = Counted{}
}

// ServeHTTP forwards the request to the registry, or to the handler set with Fail.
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
	req.Host = r.Host // so that upload URLs point back to the gate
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
		panic(http.ErrAbortHandler) // so that the client notices the truncation
	}
}

// copyBody copies the response body to w. It counts manifests, and counts and rate-limits blob bytes.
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
