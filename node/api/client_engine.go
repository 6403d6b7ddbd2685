package api

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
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
const EngineHeader = "Dockchain-Engine"

// ErrNoClientConn means that a request named the client's Engine or files, but the client opened no connection to
// them.
var ErrNoClientConn = errors.New("the command opened no connection to its Docker Engine or files")

// Lending returns a client whose requests make the node use the Docker Engine that dial connects to, instead of the
// node's own. The Engine is proxied until stop is called.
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
	method, target, _, err := encodeParams(RouteEngine.Pattern, &IDParams{c.engine})
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+target, nil)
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
		return nil, errors.Join(ErrNoClientConn, res.Body.Close())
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
