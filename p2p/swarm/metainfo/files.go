package metainfo

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sort"
	"sync"
)

// maxOpenFiles bounds the files of one torrent that stay open: an image may have thousands.
const maxOpenFiles = 128

// Files reads the files of a torrent as one, in their order. The first that are read stay open,
// others are opened each time. It is safe for concurrent use.
type Files struct {
	files []Source
	spans []Span

	mu     sync.Mutex
	open   map[int]openFile
	closed bool
}

type openFile struct {
	r io.ReaderAt
	c io.Closer // nil: nothing to close
}

// NewFiles opens nothing yet.
func NewFiles(files []Source) *Files {
	return &Files{files: files, spans: spans(files), open: map[int]openFile{}}
}

// Only is the file of a torrent that has one. It is os.ErrClosed after Close.
func (f *Files) Only() (io.ReaderAt, error) {
	o, _, err := f.file(0)
	return o.r, err
}

// file opens one of them, and tells whether it stays open; else the caller closes it.
func (f *Files) file(i int) (o openFile, stays bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return o, false, os.ErrClosed
	}
	if o, ok := f.open[i]; ok {
		return o, true, nil
	}
	if o.r, o.c, err = f.files[i].Reader(); err != nil {
		return o, false, fmt.Errorf("opening file %d of torrent: %w", i, err)
	}
	if len(f.open) >= maxOpenFiles {
		return o, false, nil
	}
	f.open[i] = o
	return o, true, nil
}

// ReadAt implements io.ReaderAt. A file that is shorter than its Source says is
// io.ErrUnexpectedEOF.
func (f *Files) ReadAt(b []byte, off int64) (n int, err error) {
	i := sort.Search(len(f.spans), func(i int) bool { return f.spans[i].Offset+f.spans[i].Size > off })
	for ; n < len(b); i++ {
		if i == len(f.spans) {
			return n, io.EOF
		}
		s := f.spans[i]
		if s.Size == 0 {
			continue
		}
		o, stays, err := f.file(i)
		if err != nil {
			return n, err
		}
		at := off + int64(n) - s.Offset
		want := min(int64(len(b)-n), s.Size-at)
		m, err := o.r.ReadAt(b[n:n+int(want)], at)
		if !stays && o.c != nil {
			_ = o.c.Close() // it was read only
		}
		n += m
		if int64(m) < want {
			return n, eofIsUnexpected(err)
		}
	}
	return n, nil
}

// Close closes what was opened.
func (f *Files) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	var errs []error
	for _, o := range f.open {
		if o.c != nil {
			errs = append(errs, o.c.Close())
		}
	}
	f.open = nil
	return errors.Join(errs...)
}
