package lent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/node/transport"
)

// Place is a file or directory that the user named, and that the node may access.
type Place struct {
	Path  string // absolute path of the file or directory
	Name  string // name of an image inside Path; may be empty
	Write bool   // the node may write to Path
}

// Conn is the unix socket connection over which a CLI process passes open files to the node.
type Conn interface {
	io.ReadWriteCloser
	WriteMsgUnix(b, beside []byte, to *net.UnixAddr) (n, m int, err error)
}

// Serve handles the node's requests for p until the connection closes or ctx is done. Incomplete files are removed.
func (p Place) Serve(ctx context.Context, c Conn) { Places{p}.Serve(ctx, c) }

// Places is a non-empty list of the files and directories that one command names.
type Places []Place

// Serve is like [Place.Serve], but gives access to any of the places.
func (all Places) Serve(ctx context.Context, c Conn) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	s := &serverConn{Place: all[0], conn: c, lines: bufio.NewScanner(c)}
	s.lines.Buffer(nil, maxLine)
	defer func() {
		if s.dir != nil {
			_ = s.dir.Close()
		}
	}()
	for {
		q, err := s.next()
		if i := slices.IndexFunc(all, q.targets); i >= 0 && s.dir == nil {
			s.Place = all[i]
		}
		if err == nil {
			err = s.handle(ctx, q)
		}
		if err != nil {
			return
		}
	}
}

func (q request) targets(p Place) bool {
	return (&serverConn{Place: p}).allows(q) || (q.Do == "split" && q.Path == p.Path+":"+p.Name)
}

type serverConn struct {
	Place
	conn  Conn
	lines *bufio.Scanner
	dir   transport.Dir // directory opened by a "dir" request, or nil
}

func (s *serverConn) next() (q request, err error) {
	if !s.lines.Scan() {
		return q, errors.Join(io.EOF, s.lines.Err())
	}
	return q, json.Unmarshal(s.lines.Bytes(), &q)
}

// send writes a response, and passes f with it unless f is nil.
func (s *serverConn) send(a response, f *os.File) error {
	b, err := json.Marshal(a)
	if err != nil {
		return err
	}
	b = append(b, '\n')
	if f == nil {
		_, err = s.conn.Write(b)
		return err
	}
	rights, err := rightsTo(f)
	if err == nil {
		_, _, err = s.conn.WriteMsgUnix(b, rights, nil)
	}
	return err
}

// handle serves one request. It returns an error only if the connection must be closed.
func (s *serverConn) handle(ctx context.Context, q request) error {
	switch {
	case q.Do == "split":
		path, name := s.split(q.Path)
		return s.send(response{Path: path, Name: name}, nil)
	case s.dir == nil && !s.allows(q), (q.Write || q.Do == "write") && !s.Write:
		return s.send(response{Error: &wireError{Op: q.Do, Path: q.Path, Errno: syscall.EACCES}}, nil)
	}
	switch q.Do {
	case "stat":
		a, err := s.stat(ctx, q.Path)
		a.Error = toWireError(err)
		return s.send(a, nil)
	case "open":
		f, err := s.open(ctx, q.Path)
		if err != nil {
			return s.send(response{Error: toWireError(err)}, nil)
		}
		return errors.Join(s.send(response{}, f), f.Close())
	case "write":
		err := s.write(ctx, q.Path)
		return s.send(response{Error: toWireError(err)}, nil)
	case "dir":
		if s.dir != nil {
			return errors.New("the connection already has an open directory")
		}
		var err error
		s.dir, err = transport.OwnDisk{}.OpenDir(ctx, q.Path, q.Write)
		if err != nil {
			s.dir = nil
		}
		return s.send(response{Error: toWireError(err)}, nil)
	}
	if s.dir == nil {
		return errors.New("unknown request")
	}
	switch q.Do {
	case "names":
		names, err := s.dir.Names()
		return s.send(response{Names: names, Error: toWireError(err)}, nil)
	case "list":
		names, err := s.dir.List(q.Path)
		return s.send(response{Names: names, Error: toWireError(err)}, nil)
	case "lock":
		return s.send(response{Error: toWireError(s.dir.Lock(ctx))}, nil)
	}
	return errors.New("unknown request")
}

// split splits text, of the form "PATH[:NAME]", into a file path and an image name. Both may contain colons, so it
// prefers s.Path and s.Name if they match text.
func (s *serverConn) split(text string) (path, name string) {
	if rest, ok := strings.CutPrefix(text, s.Path); ok && strings.TrimPrefix(rest, ":") == s.Name {
		return s.Path, s.Name
	}
	return transport.SplitPath(text)
}

// allows reports whether the node may access the path in q. It may access s.Path, which the user named. If s.Path is
// the index.json or oci-layout file of an OCI layout, it may also read that layout's directory.
func (s *serverConn) allows(q request) bool {
	dir, ok := transport.LayoutOf(s.Path)
	return q.Path == s.Path || (ok && (q.Do == "dir" || q.Do == "stat") && !s.Write && q.Path == dir)
}

func (s *serverConn) stat(ctx context.Context, path string) (response, error) {
	var st fs.FileInfo
	var err error
	if s.dir != nil {
		st, err = s.dir.Stat(path)
	} else {
		st, err = transport.OwnDisk{}.Stat(ctx, path)
	}
	if err != nil {
		return response{}, err
	}
	return response{Mode: st.Mode(), Size: st.Size()}, nil
}

func (s *serverConn) open(ctx context.Context, path string) (f *os.File, err error) {
	if s.dir != nil {
		f, err = s.dir.Open(path)
	} else if fd, ok := IsStream(path); ok {
		return readable(fd, path)
	} else {
		f, err = openBlocking(ctx, func() (*os.File, error) { return os.Open(path) })
	}
	if err != nil {
		return nil, err
	}
	if st, err := f.Stat(); err != nil || st.IsDir() {
		return nil, errors.Join(err, &fs.PathError{Op: "open", Path: path, Err: syscall.EISDIR}, f.Close())
	}
	return f, nil
}

// openBlocking calls open, which may block on a named pipe, and gives up when ctx is done.
func openBlocking(ctx context.Context, open func() (*os.File, error)) (*os.File, error) {
	type opened struct {
		*os.File
		err error
	}
	came := make(chan opened, 1)
	go func() {
		f, err := open()
		came <- opened{f, err}
	}()
	select {
	case o := <-came:
		return o.File, o.err
	case <-ctx.Done():
		return nil, ctx.Err() // the file may leak, but the process is exiting
	}
}

// errWriteAborted means that the node did not finish writing a file.
var errWriteAborted = errors.New("the node aborted the write")

func (s *serverConn) write(ctx context.Context, path string) error {
	hand := func(w io.Writer) error { return s.passWritable(w.(*os.File)) }
	if s.dir != nil {
		return s.dir.Write(path, hand)
	}
	if fd, ok := IsStream(path); ok {
		f, ended, err := writable(fd, path)
		if err != nil {
			return err
		}
		return errors.Join(s.passWritable(f), f.Close(), ended())
	}
	if st, err := os.Stat(path); err == nil && !st.Mode().IsRegular() {
		f, err := openBlocking(ctx, func() (*os.File, error) { return os.OpenFile(path, os.O_WRONLY, 0) })
		if err != nil {
			return err
		}
		return errors.Join(s.passWritable(f), f.Close())
	}
	return transport.OwnDisk{}.Write(ctx, path, hand)
}

// passWritable passes f to the node, and waits for its "end" request.
func (s *serverConn) passWritable(f *os.File) error {
	if err := s.send(response{}, f); err != nil {
		return err
	}
	q, err := s.next()
	if err == nil && (q.Do != "end" || q.Failed) {
		err = errWriteAborted
	}
	return err
}
