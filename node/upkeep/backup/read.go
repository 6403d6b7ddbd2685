package backup

import (
	"archive/tar"
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store"
)

// maxFile is the maximum size in bytes of a key, configuration or document file in a backup. Blobs may be larger.
const maxFile = 64 << 20

// Pass copies a backup archive from r to w, and returns its summary. It fails if the archive is incomplete.
func Pass(w io.Writer, r io.Reader) (s Summary, err error) {
	all := io.TeeReader(r, w)
	files := tar.NewReader(all)
	whole := false
	for {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return s, fmt.Errorf("reading the node's answer: %w", err)
		}
		switch h.Name {
		case aboutName:
			err = readJSON(files, &s.About)
		case endName:
			whole = true
			err = readJSON(files, &s.Total)
		case failedName:
			why, _ := io.ReadAll(io.LimitReader(files, 1<<10))
			err = errors.New(string(why))
		}
		if err != nil {
			return s, err
		}
	}
	if !whole {
		return s, fmt.Errorf("reading the node's answer: %w", io.ErrUnexpectedEOF)
	}
	_, err = io.Copy(io.Discard, all)
	return s, err
}

func readJSON(r io.Reader, into any) error {
	b, err := io.ReadAll(io.LimitReader(r, 1<<20))
	if err == nil {
		err = json.Unmarshal(b, into)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil
}

// sink receives a backup's contents in archive order.
type sink interface {
	file(name string, content io.Reader) error
	// records consumes the database records by calling next until io.EOF.
	records(format int, next func() (key string, value []byte, err error)) error
	blob(d digest.Digest, size int64, content io.Reader) error
}

// reader parses a backup archive.
type reader struct {
	tar   *tar.Reader
	head  *tar.Header   // tar header that was read ahead and is to be returned next, or nil
	part  *bufio.Reader // reads the current file of database records; nil if none is open
	total Total
}

// read passes the contents of a backup archive to the sink, and checks the totals.
func read(r io.Reader, to sink) (s Summary, err error) {
	a := &reader{tar: tar.NewReader(r)}
	h, err := a.next()
	if err != nil || h.Name != aboutName {
		if errors.Is(err, ErrDamaged) {
			return s, err
		}
		return s, ErrNoBackup
	}
	var about aboutFile
	if err := readJSON(a.tar, &about); err != nil {
		return s, err
	}
	s.About = about.About
	if s.Format > format || s.Data > store.Format() {
		return s, fmt.Errorf("%w: %s wrote it", ErrNewer, s.Program)
	}
	if about.PeerKey != "" {
		if err := to.file(peerKeyName, strings.NewReader(about.PeerKey)); err != nil {
			return s, err
		}
	}
	for {
		h, err := a.next()
		if err != nil {
			return s, err
		}
		if h.Name == endName {
			break
		}
		if err := a.dispatch(h, s.About, to); err != nil {
			return s, err
		}
	}
	if err := readJSON(a.tar, &s.Total); err != nil {
		return s, err
	}
	if s.Records != a.total.Records || s.Files != a.total.Files || s.Bytes != a.total.Bytes {
		return s, fmt.Errorf("%w: %d records and %d files are missing", ErrDamaged, s.Records-a.total.Records, s.Files-a.total.Files)
	}
	_, err = io.Copy(io.Discard, r) // the encrypted stream is fully authenticated only at EOF
	return s, err
}

func (a *reader) next() (*tar.Header, error) {
	if h := a.head; h != nil {
		a.head = nil
		return h, nil
	}
	h, err := a.tar.Next()
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%w: its end is missing", ErrDamaged)
	case errors.Is(err, tar.ErrHeader):
		return nil, fmt.Errorf("%w: %w", ErrNoBackup, err)
	}
	return h, err
}

func (a *reader) dispatch(h *tar.Header, about About, to sink) error {
	switch {
	case h.Typeflag != tar.TypeReg:
		return fmt.Errorf("%w: %q is not a file", ErrDamaged, h.Name)
	case isFile(h.Name) && h.Size <= maxFile:
		return to.file(h.Name, a.tar)
	case strings.HasPrefix(h.Name, recordsDir):
		a.head = h
		return to.records(about.Data, a.record)
	case strings.HasPrefix(h.Name, blobsDir):
		d := digest.Digest(strings.Replace(strings.TrimPrefix(h.Name, blobsDir), "/", ":", 1))
		if err := d.Validate(); err != nil {
			return fmt.Errorf("%w: %q: %w", ErrDamaged, h.Name, err)
		}
		a.total.Files, a.total.Bytes = a.total.Files+1, a.total.Bytes+h.Size
		return to.blob(d, h.Size, a.tar)
	}
	return fmt.Errorf("%w: it has an unexpected part %q", ErrDamaged, h.Name)
}

// record returns the next database record, continuing across consecutive record files.
func (a *reader) record() (string, []byte, error) {
	for {
		if a.part == nil {
			h, err := a.next()
			if err != nil {
				return "", nil, err
			}
			if !strings.HasPrefix(h.Name, recordsDir) {
				a.head = h
				return "", nil, io.EOF
			}
			z, err := gzip.NewReader(a.tar)
			if err != nil {
				return "", nil, fmt.Errorf("%w: %s: %w", ErrDamaged, h.Name, err)
			}
			a.part = bufio.NewReaderSize(z, 64<<10)
		}
		key, value, err := readRecord(a.part)
		if errors.Is(err, io.EOF) {
			a.part = nil
			continue
		}
		a.total.Records++
		return key, value, err
	}
}
