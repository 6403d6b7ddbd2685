package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Timeouts and size limits of the HTTP server. A request's header and body must arrive within readTimeout. That
// deadline is cleared once the body has been read, so that a streaming response can take longer.
const (
	headerTimeout = 10 * time.Second
	readTimeout   = 30 * time.Second
	idleTimeout   = 2 * time.Minute
	drainTimeout  = 5 * time.Second
	maxHeader     = 64 << 10
)

// Serve serves h on ln until ctx is done, then gives requests in flight up to five seconds to finish. It closes ln.
// Cancellation of ctx is not an error.
func Serve(ctx context.Context, ln net.Listener, h http.Handler) error {
	return ServeConns(ctx, ln, h, withConn)
}

// ServeConns is like Serve, but derives the context of each connection with connContext, as [http.Server] does. It is
// not for the API, whose handler needs the connection to protect the node's keys.
func ServeConns(ctx context.Context, ln net.Listener, h http.Handler, connContext connContextFunc) error {
	return serve(ctx, ln, h, connContext, serverTimeouts{header: headerTimeout, read: readTimeout})
}

type connContextFunc = func(context.Context, net.Conn) context.Context

// serverTimeouts limit the time to read a request's header and the whole request.
type serverTimeouts struct{ header, read time.Duration }

func serve(ctx context.Context, ln net.Listener, h http.Handler, connContext connContextFunc, l serverTimeouts) error {
	base, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	s := &http.Server{
		Handler:           h,
		ReadHeaderTimeout: l.header,
		ReadTimeout:       l.read,
		WriteTimeout:      2 * l.read,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeader,
		BaseContext:       func(net.Listener) context.Context { return base },
		ConnContext:       connContext,
		ErrorLog:          log.New(discard{}, "", 0), // do not log malformed requests
	}
	drained := make(chan error, 1)
	stop := context.AfterFunc(ctx, func() { drained <- drain(s, cancel) })
	err := s.Serve(ln)
	if stop() { // ctx is not done, so the listener failed
		_ = s.Close()
		return fmt.Errorf("serving on %s: %w", ln.Addr(), err)
	}
	return <-drained
}

// drain shuts s down gracefully. It lets short requests finish, then cancels the contexts of the rest.
func drain(s *http.Server, cancel context.CancelFunc) error {
	wait, done := context.WithTimeout(context.Background(), drainTimeout)
	defer done()
	half := time.AfterFunc(drainTimeout/5, cancel)
	defer half.Stop()
	err := s.Shutdown(wait)
	if errors.Is(err, context.DeadlineExceeded) {
		return s.Close()
	}
	return err
}

type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }

// ListenSocket listens on a unix socket that only this user may open. A socket
// left behind by a crash is removed: call it under the data directory's lock.
func ListenSocket(path string) (net.Listener, error) {
	if err := removeSocket(path); err != nil {
		return nil, err
	}
	short, release, err := api.ShortSocketPath(path)
	if err != nil {
		return nil, err
	}
	defer release()
	ln, err := net.ListenUnix("unix", &net.UnixAddr{Name: short, Net: "unix"})
	if err != nil {
		return nil, fmt.Errorf("listening on %s: %w", path, err)
	}
	ln.SetUnlinkOnClose(false) // ln may know only the temporary path from api.ShortSocketPath
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, ln.Close())
	}
	return &socket{UnixListener: ln, path: path}, nil
}

// ListenGroupSocket is like ListenSocket, but also admits the group that owns the socket's directory. It fails if
// another process is serving the socket.
func ListenGroupSocket(path string) (_ net.Listener, err error) {
	if other, err := api.DialSocket(context.Background(), path); err == nil {
		return nil, errors.Join(fmt.Errorf("listening on %s: %w", path, syscall.EADDRINUSE), other.Close())
	}
	dir, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	ln, err := ListenSocket(path)
	if err != nil {
		return nil, err
	}
	if err := shareWithGroup(path, dir); err != nil {
		return nil, errors.Join(fmt.Errorf("opening %s to the group of its directory: %w", path, err), ln.Close())
	}
	return ln, nil
}

type socket struct {
	*net.UnixListener
	path string
}

func (s *socket) Close() error {
	err := s.UnixListener.Close()
	if err == nil {
		err = removeSocket(s.path)
	}
	return err
}

func removeSocket(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().Type() != fs.ModeSocket:
		return fmt.Errorf("listening on %s: a file that is not a socket is in the way", path)
	}
	return os.Remove(path)
}
