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

// Files are lent as the Docker Engine is, see client_engine.go: a request names them in the header
// Dockchain-Files: ID, and the node asks for connections at POST /api/v1/files/ID. Over these
// it speaks the protocol of package lent, which hands over open files, and that only a unix
// socket can do.
const (
	filesPath   = "files/"
	filesHeader = "Dockchain-Files"
)

type filesKey struct{}

// LentFiles dials whoever lends its files with the request of this context, if it does.
func LentFiles(ctx context.Context) (dial func(context.Context) (net.Conn, error), ok bool) {
	e, ok := ctx.Value(filesKey{}).(*clientEngine)
	if !ok {
		return nil, false
	}
	return e.dial, true
}

// FilesConn is the client's end of a connection over which it lends files.
type FilesConn struct {
	*net.UnixConn
	read *bufio.Reader // what came behind the headers is in it
}

// Read reads what the node asks.
func (c *FilesConn) Read(b []byte) (int, error) { return c.read.Read(b) }

// LendingFiles is a client whose requests may use files that serve hands over, until stop,
// which waits for serve. Where no file can be handed over, as over TCP, the node opens them
// by their paths, and so does one of an earlier version.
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

// offerFiles waits until the node needs a connection. It is made by hand, because
// http.Client gives none over which a file could be sent.
func (c *Client) offerFiles(ctx context.Context, t *http.Transport) (_ *FilesConn, err error) {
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
		return nil, errNoClientConn
	}
	defer context.AfterFunc(ctx, func() { _ = u.Close() })()
	_, err = io.WriteString(u, "POST /api/v1/"+filesPath+c.files+" HTTP/1.1\r\nHost: localhost\r\n"+NetworkHeader+": "+url.PathEscape(c.network)+"\r\nConnection: Upgrade\r\nUpgrade: files\r\nContent-Length: 0\r\n\r\n")
	if err != nil {
		return nil, err
	}
	r := bufio.NewReader(u)
	res, err := http.ReadResponse(r, nil)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusSwitchingProtocols {
		return nil, errors.Join(errNoClientConn, res.Body.Close())
	}
	return &FilesConn{u, r}, nil
}
