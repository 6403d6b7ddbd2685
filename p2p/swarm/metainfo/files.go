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

// Files is an io.ReaderAt over a torrent's concatenated files. The first maxOpenFiles files that are read stay open;
// others are opened for each read. It is safe for concurrent use.
type Files struct {
	files []Source
	spans []Span

	mu     sync.Mutex
	open   map[int]openFile
	closed bool
}

type openFile struct {
	r io.ReaderAt
	c io.Closer // closes the file; nil if it needs no closing
}

// NewFiles returns a Files that opens each file on first use.
func NewFiles(files []Source) *Files {
	return &Files{files: files, spans: spans(files), open: map[int]openFile{}}
}

// Only returns the file of a single-file torrent. After Close it returns os.ErrClosed.
func (f *Files) Only() (io.ReaderAt, error) {
	o, _, err := f.file(0)
	return o.r, err
}

// file opens file i. Unless stays is true, the caller must close it.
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
			_ = o.c.Close() // read-only, so the error does not matter
		}
		n += m
		if int64(m) < want {
			return n, eofIsUnexpected(err)
		}
	}
	return n, nil
}

// Close closes all files that are still open.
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
