package api

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// A client can proxy its Docker Engine to the node. This is the Engine that the client's docker command would use,
// with the client's certificates, keys and permissions. The node learns no address and dials nothing; the client opens
// each connection on demand:
//
//	POST /api/v1/engine/ID          waits until the node needs a connection
//	HTTP/1.1 101 Switching Protocols
//	…the node speaks the Docker Engine's HTTP API, and the client relays the bytes
//
// A request that may use the Engine names it in the header Dockchain-Engine: ID.
const (
	enginePath   = "engine/"
	engineHeader = "Dockchain-Engine"
)

// clientConnTimeout is how long the node waits for a client to open a connection to its Docker Engine or files.
const clientConnTimeout = 30 * time.Second

// errNoClientConn means that a request named the client's Engine or files, but the client opened no connection to
// them.
var errNoClientConn = errors.New("the command opened no connection to its Docker Engine or files")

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
	ctx, cancel := context.WithTimeoutCause(ctx, clientConnTimeout, errNoClientConn)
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
func (s *server) handleConnOffer(w http.ResponseWriter, r *http.Request) {
	e, done := s.engines.acquire(r.PathValue("id"))
	defer done()
	rc := http.NewResponseController(w)
	if err := rc.SetReadDeadline(time.Time{}); err != nil {
		writeError(w, fmt.Errorf("%w: this connection cannot be upgraded", ErrBadRequest))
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
		writeError(w, fmt.Errorf("%w: this connection cannot be upgraded", ErrBadRequest))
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

// withClientResources returns a copy of r whose context gives access to the API client's Docker Engine and files, if
// r's headers offer them. Call done after handling the request.
func (s *server) withClientResources(r *http.Request) (_ *http.Request, done func()) {
	ctx, done := r.Context(), func() {}
	for header, key := range map[string]any{engineHeader: engineKey{}, filesHeader: filesKey{}} {
		id := r.Header.Get(header)
		if id == "" {
			continue
		}
		e, over := s.engines.acquire(id)
		before := done
		ctx, done = context.WithValue(ctx, key, e), func() { over(); before() }
	}
	return r.WithContext(ctx), done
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

// Lending returns a client whose requests make the node use the Docker Engine that dial connects to, instead of the
// node's own. The Engine is proxied until stop is called. Older nodes ignore it.
func (c *Client) Lending(ctx context.Context, dial func(context.Context) (net.Conn, error)) (_ *Client, stop func()) {
	if _, ok := c.http.Transport.(inProcessTransport); ok {
		return c, func() {} // same process, same Engine: no proxy needed
	}
	lending := *c
	lending.engine = rand.Text()
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	all.Go(func() {
		for {
			node, err := lending.offerEngine(ctx)
			if err != nil {
				return
			}
			all.Go(func() { proxyConn(ctx, node, dial) })
		}
	})
	return &lending, func() { cancel(); all.Wait() }
}

// offerEngine waits until the node needs the client's Docker Engine, and returns the upgraded connection to the node.
func (c *Client) offerEngine(ctx context.Context) (io.ReadWriteCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base+"/api/v1/"+enginePath+c.engine, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Connection", "Upgrade")
	req.Header.Set("Upgrade", "docker")
	req.Header.Set(NetworkHeader, c.network)
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	res, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	node, ok := res.Body.(io.ReadWriteCloser)
	if res.StatusCode != http.StatusSwitchingProtocols || !ok {
		return nil, errors.Join(errNoClientConn, res.Body.Close())
	}
	return node, nil
}

// proxyConn copies bytes between the node and the Docker Engine until either side closes.
func proxyConn(ctx context.Context, node io.ReadWriteCloser, dial func(context.Context) (net.Conn, error)) {
	defer node.Close()
	engine, err := dial(ctx)
	if err != nil {
		return // the node sees EOF; dial's owner has the error
	}
	defer engine.Close()
	over := make(chan struct{}, 2)
	for _, way := range [][2]io.ReadWriter{{engine, node}, {node, engine}} {
		go func() {
			_, _ = io.Copy(way[0], way[1])
			over <- struct{}{}
		}()
	}
	select {
	case <-over:
	case <-ctx.Done():
	}
}
