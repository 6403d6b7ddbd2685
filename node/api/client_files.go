package api

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
)

// A client provides files to the node in the same way as its Docker Engine (see client_engine.go). A request sets the
// header Dockchain-Files: ID, and the client offers connections at POST /api/v1/files/ID. These carry the protocol of
// package lent, which passes file descriptors and so needs a unix socket.
const FilesHeader = "Dockchain-Files"

// FilesConn is the client's end of a connection that passes file descriptors to the node.
type FilesConn struct {
	*net.UnixConn
	read *bufio.Reader // reads from the connection; may hold bytes read past the HTTP headers
}

// Read reads the node's requests, including any bytes already buffered.
func (c *FilesConn) Read(b []byte) (int, error) { return c.read.Read(b) }

// LendingFiles returns a client whose requests let the node use the open files that serve passes to it. stop ends this
// and waits for serve to return. If descriptors cannot be passed (as over TCP), the node opens the files by path.
func (c *Client) LendingFiles(ctx context.Context, serve func(context.Context, *FilesConn)) (_ *Client, stop func()) {
	t, ok := c.http.Transport.(*http.Transport)
	if !ok || t.DialContext == nil {
		return c, func() {}
	}
	lending := *c
	lending.files = rand.Text()
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	all.Go(func() {
		for {
			node, err := lending.offerFiles(ctx, t)
			if err != nil {
				return
			}
			all.Go(func() { serve(ctx, node) })
		}
	})
	return &lending, func() { cancel(); all.Wait() }
}

// offerFiles waits until the node needs the client's files, and returns the upgraded connection. It writes the request
// by hand, because http.Client does not expose the unix connection needed to pass descriptors.
func (c *Client) offerFiles(ctx context.Context, t *http.Transport) (_ *FilesConn, err error) {
	method, target, _, err := encodeParams(RouteFiles.Pattern, &IDParams{c.files})
	if err != nil {
		return nil, err
	}
	conn, err := t.DialContext(ctx, "", "")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, conn.Close())
		}
	}()
	u, ok := conn.(*net.UnixConn)
	if !ok {
		return nil, ErrNoClientConn
	}
	defer context.AfterFunc(ctx, func() { _ = u.Close() })()
	_, err = io.WriteString(u, method+" "+target+" HTTP/1.1\r\nHost: localhost\r\n"+
		NetworkHeader+": "+url.PathEscape(c.network)+"\r\n"+
		"Connection: Upgrade\r\nUpgrade: files\r\nContent-Length: 0\r\n\r\n")
	if err != nil {
		return nil, err
	}
	r := bufio.NewReader(u)
	res, err := http.ReadResponse(r, nil)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusSwitchingProtocols {
		return nil, errors.Join(ErrNoClientConn, res.Body.Close())
	}
	return &FilesConn{u, r}, nil
}
