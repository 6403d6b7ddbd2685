//go:build linux

package cluster

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/time/rate"
)

// A State says how the registries respond.
type State int32

// The states of the registries.
const (
	Up          State = iota
	Down              // closes each connection without a response
	Unavailable       // responds with 503
	Silent            // never responds
)

// A Request is an entry of the registries' access log.
type Request struct {
	Time                      time.Time
	From                      string // address and port
	Agent, Method, Host, Path string
	Status                    int
	Bytes                     int64 // of the response's body, so far
}

// Direct reports whether containerd sent the request, and not a node.
func (r Request) Direct() bool { return strings.HasPrefix(r.Agent, "containerd") }

func (r Request) String() string {
	return fmt.Sprintf("%s %s %.10s %s %s%.50s: %d, %d bytes",
		r.Time.Format("15:04:05.000"), r.From, r.Agent, r.Method, r.Host, r.Path, r.Status, r.Bytes)
}

// proxy is the front of docker-registry. It counts and disturbs the traffic.
type proxy struct {
	*logins
	next    http.Handler
	limiter *rate.Limiter
	state   atomic.Int32

	mu       sync.Mutex
	requests []Request
	stalls   map[string]*Stall // by digest
}

func newProxy(backend http.RoundTripper) *proxy {
	return &proxy{
		logins: &logins{tokens: map[string]grant{}},
		next: &httputil.ReverseProxy{
			Transport:      backend,
			Rewrite:        rewrite,
			ModifyResponse: restoreLocation,
			ErrorLog:       log.New(io.Discard, "", 0),
		},
		limiter: rate.NewLimiter(rate.Inf, 256<<10),
		stalls:  map[string]*Stall{},
	}
}

var aliases = strings.NewReplacer(MirrorHost, PublicHost, hubAPIHost, DockerHub)

// rewrite makes the registry's host the first element of the repository's name.
func rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.Host = "http", backendAddr
	if rest := strings.TrimPrefix(r.In.URL.Path, "/v2/"); rest != "" {
		r.Out.URL.Path = "/v2/" + aliases.Replace(r.In.Host) + "/" + rest
	}
}

// restoreLocation undoes rewrite in the URL at which an upload continues.
func restoreLocation(r *http.Response) error {
	if rest, ok := strings.CutPrefix(r.Header.Get("Location"), "/v2/"); ok {
		_, rest, _ = strings.Cut(rest, "/")
		r.Header.Set("Location", "/v2/"+rest)
	}
	return nil
}

// SetState sets how the registries respond to new requests.
func (p *proxy) SetState(s State) { p.state.Store(int32(s)) }

// SetRate limits the sum of all responses. Zero removes the limit.
func (p *proxy) SetRate(bytesPerSecond float64) {
	if bytesPerSecond == 0 {
		bytesPerSecond = float64(rate.Inf)
	}
	p.limiter.SetLimit(rate.Limit(bytesPerSecond))
}

// Requests returns the access log.
func (p *proxy) Requests() []Request {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.requests)
}

// LayerRequests returns the requests for an image's layers.
func (p *proxy) LayerRequests(image Image) []Request {
	return slices.DeleteFunc(p.Requests(), func(r Request) bool {
		return !slices.ContainsFunc(image.Layers, func(h v1.Hash) bool { return h.String() == path.Base(r.Path) })
	})
}

// Sent returns how many bytes of an image's layers the registries have sent.
func (p *proxy) Sent(image Image) (bytes int64) {
	for _, r := range p.LayerRequests(image) {
		bytes += r.Bytes
	}
	return bytes
}

// Stall withholds the part of a layer after the given offset, until the Stall ends.
func (p *proxy) Stall(layer v1.Hash, after int64) *Stall {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &Stall{after: after, ended: make(chan struct{})}
	p.stalls[layer.String()] = s
	return s
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var start int64
	_, _ = fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &start) // 0 without a range
	p.mu.Lock()
	w = &response{ResponseWriter: w, ctx: r.Context(), proxy: p, index: len(p.requests), start: start}
	p.requests = append(p.requests, Request{
		Time:   time.Now(),
		From:   r.RemoteAddr,
		Agent:  r.UserAgent(),
		Method: r.Method,
		Host:   r.Host,
		Path:   r.URL.Path,
	})
	p.mu.Unlock()

	switch State(p.state.Load()) {
	case Up:
		if p.authorize(w, r) {
			p.next.ServeHTTP(w, r)
		}
	case Down:
		panic(http.ErrAbortHandler)
	case Unavailable:
		w.WriteHeader(http.StatusServiceUnavailable)
	case Silent:
		<-r.Context().Done()
	}
}

// A response applies the rate limit and the stalls, and updates its entry in the access log.
type response struct {
	http.ResponseWriter
	ctx   context.Context
	proxy *proxy
	index int   // in proxy.requests
	start int64 // of the requested range
}

func (w *response) WriteHeader(status int) {
	w.proxy.mu.Lock()
	defer w.proxy.mu.Unlock()
	w.proxy.requests[w.index].Status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w *response) Write(b []byte) (int, error) {
	w.proxy.mu.Lock()
	entry := &w.proxy.requests[w.index]
	offset, stall := w.start+entry.Bytes, w.proxy.stalls[path.Base(entry.Path)]
	isContent := entry.Status < http.StatusBadRequest
	entry.Bytes += int64(len(b))
	w.proxy.mu.Unlock()

	if stall != nil && isContent && offset >= stall.after {
		if err := stall.wait(w.ctx); err != nil {
			return 0, err
		}
	}
	if err := w.proxy.limiter.WaitN(w.ctx, len(b)); err != nil {
		return 0, err
	}
	return w.ResponseWriter.Write(b)
}

// A Stall holds downloads in the middle of a layer, so that a test can cause a fault at that point.
type Stall struct {
	after   int64
	reached atomic.Bool
	ended   chan struct{}
	err     error // for the held downloads; set before ended is closed
}

// Reached reports whether a download has stopped.
func (s *Stall) Reached() bool { return s.reached.Load() }

// Resume ends the stall, and lets the held downloads continue.
func (s *Stall) Resume() { close(s.ended) }

// Cut ends the stall, and closes the connections of the held downloads.
func (s *Stall) Cut() {
	s.err = io.ErrClosedPipe
	close(s.ended)
}

func (s *Stall) wait(ctx context.Context) error {
	select {
	case <-s.ended:
		return nil
	default:
	}
	s.reached.Store(true)
	select {
	case <-s.ended:
		return s.err
	case <-ctx.Done():
		return ctx.Err()
	}
}
