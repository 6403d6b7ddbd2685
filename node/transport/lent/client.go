package lent

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"sync"

	"github.com/dockchains/dockchain/node/transport"
)

// errGone means that the CLI command that opens the user's files for the node exited while the node still needed them.
var errGone = errors.New("the command that has the files has ended")

// Disk is a transport.Disk through which the node accesses a user's files. The user's CLI command opens each file and
// passes the descriptor over a unix socket. Each call uses a new connection.
type Disk struct {
	// Dial connects to the CLI process that opens the user's files. It must return a *net.UnixConn.
	Dial func(context.Context) (net.Conn, error)
}

var _ transport.Disk = Disk{}

// clientConn is the node's connection to the CLI process that opens the user's files. It carries one request at a
// time.
type clientConn struct {
	mu    sync.Mutex
	conn  *net.UnixConn
	stop  func() bool
	cause func() error // returns the context's cancellation cause, if any
}

func (d Disk) open(ctx context.Context) (*clientConn, error) {
	c, err := d.Dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("asking the command for its files: %w", err)
	}
	u, ok := c.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(errors.New("files can be passed only over a unix socket"), c.Close())
	}
	return &clientConn{
		conn: u, stop: context.AfterFunc(ctx, func() { _ = u.Close() }), cause: func() error { return context.Cause(ctx) },
	}, nil
}

func (a *clientConn) Close() error {
	a.stop()
	_ = a.conn.Close() // nothing is buffered, so the error does not matter
	return nil
}

// roundTrip sends q, and returns the response and the passed file, if any.
func (a *clientConn) roundTrip(q request) (response, *os.File, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	b, err := json.Marshal(q)
	if err != nil {
		return response{}, nil, err
	}
	if _, err := a.conn.Write(append(b, '\n')); err != nil {
		return response{}, nil, a.connError(err)
	}
	line, f, err := a.read(q.Path)
	var got response
	if err == nil {
		err = json.Unmarshal(line, &got)
	}
	if err == nil {
		err = got.Error.err()
	}
	if err != nil && f != nil {
		_ = f.Close()
		f = nil
	}
	return got, f, err
}

// connError returns the cancellation cause if the node closed the connection, and otherwise wraps err in errGone.
func (a *clientConn) connError(err error) error {
	if over := a.cause(); over != nil {
		return over
	}
	return fmt.Errorf("%w: %w", errGone, err)
}

func (a *clientConn) read(name string) (line []byte, f *os.File, err error) {
	part, oob := make([]byte, 4096), make([]byte, 64)
	for !bytes.HasSuffix(line, []byte("\n")) {
		n, m, _, _, err := a.conn.ReadMsgUnix(part, oob)
		if m > 0 && f == nil {
			f = received(oob[:m], name)
		}
		if err == nil && n == 0 {
			err = io.EOF
		}
		if err == nil && len(line)+n > maxLine {
			err = errors.New("the response is too long")
		}
		if err != nil {
			return nil, f, a.connError(err)
		}
		line = append(line, part[:n]...)
	}
	return line, f, nil
}

// file sends q to the CLI process, and returns the open file passed with the response. It fails if there is none.
func (a *clientConn) file(q request) (*os.File, error) {
	_, f, err := a.roundTrip(q)
	if err == nil && f == nil {
		err = fmt.Errorf("opening %s: the command sent no file", q.Path)
	}
	return f, err
}

func (a *clientConn) stat(name string) (fs.FileInfo, error) {
	got, _, err := a.roundTrip(request{Do: "stat", Path: name})
	return fileInfo{path.Base(name), got}, err
}

func (a *clientConn) write(name string, write func(io.Writer) error) error {
	f, err := a.file(request{Do: "write", Path: name})
	if err != nil {
		return err
	}
	failed := errors.Join(write(f), f.Close())
	_, _, err = a.roundTrip(request{Do: "end", Failed: failed != nil})
	if failed != nil {
		return failed
	}
	return err
}

// Split implements transport.Disk.
func (d Disk) Split(ctx context.Context, s string) (path, name string) {
	a, err := d.open(ctx)
	if err != nil {
		return transport.SplitPath(s)
	}
	defer a.Close()
	got, _, err := a.roundTrip(request{Do: "split", Path: s})
	if err != nil {
		return transport.SplitPath(s)
	}
	return got.Path, got.Name
}

// Stat implements transport.Disk.
func (d Disk) Stat(ctx context.Context, path string) (fs.FileInfo, error) {
	a, err := d.open(ctx)
	if err != nil {
		return nil, err
	}
	defer a.Close()
	return a.stat(path)
}

// Open implements transport.Disk.
func (d Disk) Open(ctx context.Context, path string) (*os.File, error) {
	a, err := d.open(ctx)
	if err != nil {
		return nil, err
	}
	defer a.Close()
	return a.file(request{Do: "open", Path: path})
}

// Write implements transport.Disk.
func (d Disk) Write(ctx context.Context, path string, write func(io.Writer) error) error {
	a, err := d.open(ctx)
	if err != nil {
		return err
	}
	defer a.Close()
	return a.write(path, write)
}

// OpenDir implements transport.Disk.
func (d Disk) OpenDir(ctx context.Context, path string, write bool) (transport.Dir, error) {
	a, err := d.open(ctx)
	if err != nil {
		return nil, err
	}
	if _, _, err := a.roundTrip(request{Do: "dir", Path: path, Write: write}); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return dir{a}, nil
}

// dir implements transport.Dir over a connection to the command.
type dir struct{ *clientConn }

func (d dir) Stat(name string) (fs.FileInfo, error) { return d.stat(name) }

func (d dir) Open(name string) (*os.File, error) { return d.file(request{Do: "open", Path: name}) }

func (d dir) Names() ([]string, error) {
	got, _, err := d.roundTrip(request{Do: "names"})
	return got.Names, err
}

func (d dir) List(name string) ([]string, error) {
	got, _, err := d.roundTrip(request{Do: "list", Path: name})
	return got.Names, err
}

// Lock waits for an exclusive lock on the directory. It ignores its argument: the context passed to OpenDir limits the
// wait.
func (d dir) Lock(context.Context) error {
	_, _, err := d.roundTrip(request{Do: "lock"})
	return err
}

func (d dir) Write(name string, write func(io.Writer) error) error {
	return d.clientConn.write(name, write)
}
