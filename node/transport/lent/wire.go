package lent

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// request is a file operation that the node asks the user's CLI process to perform.
type request struct {
	Do     string `json:"do"`
	Path   string `json:"path,omitempty"`
	Write  bool   `json:"write,omitempty"`
	Failed bool   `json:"failed,omitempty"` // in an "end" request: writing failed, so discard the file
}

// response is the result of a file operation that the user's CLI process performed for the node.
type response struct {
	Path  string      `json:"path,omitempty"`
	Name  string      `json:"name,omitempty"`
	Names []string    `json:"names,omitempty"`
	Mode  fs.FileMode `json:"mode,omitempty"`
	Size  int64       `json:"size,omitempty"`
	Error *wireError  `json:"error,omitempty"`
}

// maxLine is the maximum size of a request or response, in bytes.
const maxLine = 1 << 20

// wireError is a serialized error. It can carry a raw errno, since both sides run on the same machine.
type wireError struct {
	Op    string        `json:"op,omitempty"`
	Path  string        `json:"path,omitempty"`
	Errno syscall.Errno `json:"errno,omitempty"`
	Text  string        `json:"text,omitempty"`
}

func toWireError(err error) *wireError {
	if err == nil {
		return nil
	}
	f := &wireError{Text: err.Error()}
	errors.As(err, &f.Errno)
	var p *fs.PathError
	if errors.As(err, &p) {
		f.Op, f.Path, f.Text = p.Op, p.Path, p.Err.Error()
	}
	var l *os.LinkError
	if errors.As(err, &l) {
		f.Op, f.Path, f.Text = l.Op, l.New, l.Err.Error()
	}
	return f
}

func (f *wireError) err() error {
	if f == nil {
		return nil
	}
	var err error = errors.New(f.Text)
	if f.Errno != 0 {
		err = f.Errno
	}
	if f.Op != "" {
		err = &fs.PathError{Op: f.Op, Path: f.Path, Err: err}
	}
	return err
}

// fileInfo implements fs.FileInfo for a "stat" response.
type fileInfo struct {
	name string
	response
}

func (i fileInfo) Name() string       { return i.name }
func (i fileInfo) Size() int64        { return i.response.Size }
func (i fileInfo) Mode() fs.FileMode  { return i.response.Mode }
func (i fileInfo) ModTime() time.Time { return time.Time{} }
func (i fileInfo) IsDir() bool        { return i.response.Mode.IsDir() }
func (i fileInfo) Sys() any           { return nil }
