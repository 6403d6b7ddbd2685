package httpapi

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// clientConnTimeout is how long the node waits for a client to open a connection to its Docker Engine or files.
const clientConnTimeout = 30 * time.Second

// clientEngines tracks the Docker Engines and files that clients provide for requests in flight, keyed by
// client-chosen id.
type clientEngines struct {
	mu   sync.Mutex
	byID map[string]*clientEngine
}

type clientEngine struct {
	refs     int // reference count of this record; guarded by clientEngines.mu
	requests chan connRequest
}

// connRequest asks an API client for a connection to its Docker Engine or files. The connection must be delivered on
// the request's channel before ctx is done.
type connRequest struct {
	ctx context.Context
	to  chan net.Conn
}

// acquire returns the reference-counted record of the Docker Engine or files that a client offers under id. done drops
// the reference. A missing record is created, because an API request may use id before the client has offered a
// connection.
func (l *clientEngines) acquire(id string) (e *clientEngine, done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e = l.byID[id]
	if e == nil {
		if l.byID == nil {
			l.byID = map[string]*clientEngine{}
		}
		e = &clientEngine{requests: make(chan connRequest)}
		l.byID[id] = e
	}
	e.refs++
	return e, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if e.refs--; e.refs == 0 {
			delete(l.byID, id)
		}
	}
}

// dial asks the API client to open a connection to its Docker Engine or files, and waits for that connection.
func (e *clientEngine) dial(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, clientConnTimeout, api.ErrNoClientConn)
	defer cancel()
	want := connRequest{ctx, make(chan net.Conn)}
	select {
	case e.requests <- want:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	select {
	case c := <-want.to:
		return c, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// handleConnOffer serves a long poll by which a client offers access to its Docker Engine or files. It waits until the
// node needs that access, then hijacks the HTTP connection and hands it to the waiting clientEngine.dial call.
func (l *clientEngines) handleConnOffer(w http.ResponseWriter, r *http.Request, p api.IDParams) {
	e, done := l.acquire(p.ID)
	defer done()
	rc := http.NewResponseController(w)
	if err := rc.SetReadDeadline(time.Time{}); err != nil {
		writeError(w, fmt.Errorf("%w: this connection cannot be upgraded", api.ErrBadRequest))
		return
	}
	var want connRequest
	select {
	case want = <-e.requests:
	case <-r.Context().Done():
		return
	}
	c, _, err := rc.Hijack()
	if err != nil {
		writeError(w, fmt.Errorf("%w: this connection cannot be upgraded", api.ErrBadRequest))
		return
	}
	if err = c.SetDeadline(time.Time{}); err == nil {
		_, err = io.WriteString(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+r.Header.Get("Upgrade")+"\r\n\r\n")
	}
	if err != nil {
		_ = c.Close() // the client is gone, and its request with it
		return
	}
	select {
	case want.to <- c:
	case <-want.ctx.Done():
		_ = c.Close()
	}
}

type engineKey struct{}

// lendingRoutes registers handlers whose context gives access to the API client's Docker Engine and files, if the
// request's headers offer them.
type lendingRoutes struct {
	routes  *http.ServeMux
	engines *clientEngines
}

// newLendingRoutes adds the routes at which clients offer their connections.
func newLendingRoutes(routes *http.ServeMux) lendingRoutes {
	engines := new(clientEngines)
	handleRaw(routes, api.RouteEngine, engines.handleConnOffer)
	handleRaw(routes, api.RouteFiles, engines.handleConnOffer)
	return lendingRoutes{routes, engines}
}

// Handle implements registrar.
func (l lendingRoutes) Handle(pattern string, h http.Handler) {
	l.routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		ctx := r.Context()
		for header, key := range map[string]any{api.EngineHeader: engineKey{}, api.FilesHeader: filesKey{}} {
			if id := r.Header.Get(header); id != "" {
				e, done := l.engines.acquire(id)
				defer done()
				ctx = context.WithValue(ctx, key, e)
			}
		}
		h.ServeHTTP(w, r.WithContext(ctx))
	})
}

// LentEngine returns a dialer for the Docker Engine that the client proxies for the request in ctx. ok is false if
// there is none.
func LentEngine(ctx context.Context) (dial func(context.Context) (net.Conn, error), ok bool) {
	e, ok := ctx.Value(engineKey{}).(*clientEngine)
	if !ok {
		return nil, false
	}
	return e.dial, true
}
