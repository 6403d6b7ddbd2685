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

// Place is the one file or directory that a user named, and that the node may use.
type Place struct {
	Path  string // absolute
	Name  string // of the image in it; may be empty
	Write bool   // it is to be written, and else read
}

// Conn is a command's end of a connection, a *net.UnixConn in the end.
type Conn interface {
	io.ReadWriteCloser
	WriteMsgUnix(b, beside []byte, to *net.UnixAddr) (n, m int, err error)
}

// Serve answers the node until it, or ctx, has ended. Then nothing is left of files that
// were not written whole.
func (p Place) Serve(ctx context.Context, c Conn) { Places{p}.Serve(ctx, c) }

// Places are several that one command names, at least one.
type Places []Place

// Serve is [Place.Serve] for whichever of them the node asks about.
func (all Places) Serve(ctx context.Context, c Conn) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	s := &serving{Place: all[0], conn: c, lines: bufio.NewScanner(c)}
	s.lines.Buffer(nil, maxLine)
	defer func() {
		if s.dir != nil {
			_ = s.dir.Close()
		}
	}()
	for {
		q, err := s.next()
		if i := slices.IndexFunc(all, q.isAbout); i >= 0 && s.dir == nil {
			s.Place = all[i]
		}
		if err == nil {
			err = s.answer(ctx, q)
		}
		if err != nil {
			return
		}
	}
}

func (q question) isAbout(p Place) bool {
	return (&serving{Place: p}).has(q) || q.Do == "split" && q.Path == p.Path+":"+p.Name
}

type serving struct {
	Place
	conn  Conn
	lines *bufio.Scanner
	dir   transport.Dir // that names are below; nil: there is none yet
}

func (s *serving) next() (q question, err error) {
	if !s.lines.Scan() {
		return q, errors.Join(io.EOF, s.lines.Err())
	}
	return q, json.Unmarshal(s.lines.Bytes(), &q)
}

// say sends an answer, and a file beside it unless that is nil.
func (s *serving) say(a answer, f *os.File) error {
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

// answer gives an error where the connection is of no more use.
func (s *serving) answer(ctx context.Context, q question) error {
	switch {
	case q.Do == "split":
		path, name := s.split(q.Path)
		return s.say(answer{Path: path, Name: name}, nil)
	case s.dir == nil && !s.has(q), (q.Write || q.Do == "write") && !s.Write:
		return s.say(answer{Error: &failure{Op: q.Do, Path: q.Path, Errno: syscall.EACCES}}, nil)
	}
	switch q.Do {
	case "stat":
		a, err := s.stat(ctx, q.Path)
		a.Error = failureOf(err)
		return s.say(a, nil)
	case "open":
		f, err := s.open(ctx, q.Path)
		if err != nil {
			return s.say(answer{Error: failureOf(err)}, nil)
		}
		return errors.Join(s.say(answer{}, f), f.Close())
	case "write":
		err := s.write(ctx, q.Path)
		return s.say(answer{Error: failureOf(err)}, nil)
	case "dir":
		if s.dir != nil {
			return errors.New("a connection is about one directory")
		}
		var err error
		s.dir, err = transport.OwnDisk{}.OpenDir(ctx, q.Path, q.Write)
		if err != nil {
			s.dir = nil
		}
		return s.say(answer{Error: failureOf(err)}, nil)
	}
	if s.dir == nil {
		return errors.New("no question that is known")
	}
	switch q.Do {
	case "names":
		names, err := s.dir.Names()
		return s.say(answer{Names: names, Error: failureOf(err)}, nil)
	case "lock":
		return s.say(answer{Error: failureOf(s.dir.Lock(ctx))}, nil)
	}
	return errors.New("no question that is known")
}

// split takes the path apart from the name behind it, as this side did before.
func (s *serving) split(text string) (path, name string) {
	if rest, ok := strings.CutPrefix(text, s.Path); ok && strings.TrimPrefix(rest, ":") == s.Name {
		return s.Path, s.Name
	}
	return transport.SplitPath(text)
}

// has tells whether a question is about the place, or about the layout that it is a file of.
func (s *serving) has(q question) bool {
	dir, ok := transport.LayoutOf(s.Path)
	return q.Path == s.Path || ok && q.Do == "dir" && !s.Write && q.Path == dir
}

func (s *serving) stat(ctx context.Context, path string) (answer, error) {
	var st fs.FileInfo
	var err error
	if s.dir != nil {
		st, err = s.dir.Stat(path)
	} else {
		st, err = transport.OwnDisk{}.Stat(ctx, path)
	}
	if err != nil {
		return answer{}, err
	}
	return answer{Mode: st.Mode(), Size: st.Size()}, nil
}

func (s *serving) open(ctx context.Context, path string) (f *os.File, err error) {
	if s.dir != nil {
		f, err = s.dir.Open(path)
	} else if fd, ok := IsStream(path); ok {
		return readable(fd, path)
	} else {
		f, err = awaited(ctx, func() (*os.File, error) { return os.Open(path) })
	}
	if err != nil {
		return nil, err
	}
	if st, err := f.Stat(); err != nil || st.IsDir() {
		return nil, errors.Join(err, &fs.PathError{Op: "open", Path: path, Err: syscall.EISDIR}, f.Close())
	}
	return f, nil
}

// awaited opens what may wait for its other end, as a pipe does.
func awaited(ctx context.Context, open func() (*os.File, error)) (*os.File, error) {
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
		return nil, ctx.Err() // the process ends, and the file with it
	}
}

// errGivenUp: the node could not write a file whole.
var errGivenUp = errors.New("the node gave it up")

func (s *serving) write(ctx context.Context, path string) error {
	hand := func(w io.Writer) error { return s.hand(w.(*os.File)) }
	if s.dir != nil {
		return s.dir.Write(path, hand)
	}
	if fd, ok := IsStream(path); ok {
		f, ended, err := writable(fd, path)
		if err != nil {
			return err
		}
		return errors.Join(s.hand(f), f.Close(), ended())
	}
	if st, err := os.Stat(path); err == nil && !st.Mode().IsRegular() {
		f, err := awaited(ctx, func() (*os.File, error) { return os.OpenFile(path, os.O_WRONLY, 0) })
		if err != nil {
			return err
		}
		return errors.Join(s.hand(f), f.Close())
	}
	return transport.OwnDisk{}.Write(ctx, path, hand)
}

// hand lets the node write a file, until it says that it did.
func (s *serving) hand(f *os.File) error {
	if err := s.say(answer{}, f); err != nil {
		return err
	}
	q, err := s.next()
	if err == nil && (q.Do != "end" || q.Failed) {
		err = errGivenUp
	}
	return err
}
