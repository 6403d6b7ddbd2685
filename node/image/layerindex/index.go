// Package layerindex indexes the files in a layer's tar archive by offset, and builds a file system image from the
// index. This lets a layer be mounted before its content has been downloaded.
//
// The same tar always yields the same index. Numbers are varints, and strings are prefixed with their length:
//
//	"dcix" 0x01 SIZE-OF-THE-TAR
//	TYPE NAME LINK MODE UID GID SECONDS NANOSECONDS MAJOR MINOR SIZE OFFSET COUNT (KEY VALUE)…
//	…
//
// There is one entry for each tar header, in order. TYPE is the tar type flag, OFFSET is where the content of a
// regular file starts, and the keys and values are its extended attributes.
//
// The file system is a metadata-only EROFS image (https://erofs.docs.kernel.org). Its files point into the tar, which
// the kernel reads as a second device. It serves as a lower layer for overlayfs, and uses overlayfs whiteouts.
//
// A layer is unmountable if it has no index. Authors sign indexes, so every release must accept the same tars. A layer
// is inexact if it has an index, but also a rare header that containerd may unpack differently; see [Tree.Inexact].
package layerindex

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
)

const magic = "dcix\x01"

// MaxSize is the maximum size of an index, in bytes.
const MaxSize = 64 << 20

// ErrUnmountable means that a tar cannot be mounted directly, or that its index is invalid. Such a layer must be
// extracted instead.
var ErrUnmountable = errors.New("the layer cannot be mounted")

// entry is one header of a tar.
type entry struct {
	kind                 byte
	name, link           string
	mode, uid, gid       uint64
	seconds, nanoseconds uint64
	major, minor         uint64
	size, offset         uint64
	xattrs               map[string]string
	links                int // the number of its names; not part of the index
}

func (e *entry) numbers() []*uint64 {
	return []*uint64{&e.mode, &e.uid, &e.gid, &e.seconds, &e.nanoseconds, &e.major, &e.minor, &e.size, &e.offset}
}

// Build returns the index of the tar archive f, reading only its headers. The result is valid input for [Parse].
func Build(ctx context.Context, f io.ReaderAt, size int64) ([]byte, error) {
	at := io.NewSectionReader(f, 0, size)
	entries, err := readHeaders(ctx, at, func() int64 { n, _ := at.Seek(0, io.SeekCurrent); return n }) // cannot fail
	if err != nil {
		return nil, err
	}
	return finish(entries, size)
}

// BuildFrom is like [Build], but reads the tar sequentially and also returns its size.
func BuildFrom(ctx context.Context, r io.Reader) (index []byte, size int64, err error) {
	counted := &io.LimitedReader{R: r, N: math.MaxInt64}
	offset := func() int64 { return math.MaxInt64 - counted.N }
	entries, err := readHeaders(ctx, counted, offset)
	if err == nil {
		_, err = io.Copy(io.Discard, counted)
	}
	if err == nil {
		index, err = finish(entries, offset())
	}
	return index, offset(), err
}

// readHeaders returns the encoded index entries of a tar stream. The function offset must return the stream's
// position, which is where a file's content starts because tar.Reader never reads ahead.
func readHeaders(ctx context.Context, from io.Reader, offset func() int64) (entries []byte, err error) {
	for r := tar.NewReader(from); len(entries) <= MaxSize; {
		h, err := r.Next()
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case errors.Is(err, io.EOF):
			return entries, nil
		case err != nil && !errors.Is(err, tar.ErrInsecurePath):
			return nil, fmt.Errorf("%w: reading its tar: %w", ErrUnmountable, err)
		case h.Typeflag != tar.TypeXGlobalHeader:
			entries = entryOf(h, offset()).appendTo(entries)
		}
	}
	return nil, fmt.Errorf("%w: it has too many files", ErrUnmountable)
}

func finish(entries []byte, size int64) ([]byte, error) {
	index := append(binary.AppendUvarint([]byte(magic), uint64(size)), entries...)
	if _, err := Parse(index, size); err != nil {
		return nil, err
	}
	return index, nil
}

func entryOf(h *tar.Header, offset int64) *entry {
	e := &entry{
		kind: h.Typeflag, name: h.Name, link: h.Linkname, mode: uint64(h.Mode & 0o7777), uid: uint64(h.Uid), gid: uint64(h.Gid),
		seconds: uint64(max(h.ModTime.Unix(), 0)), nanoseconds: uint64(h.ModTime.Nanosecond()), xattrs: map[string]string{},
	}
	switch h.Typeflag {
	case tar.TypeReg:
		e.size, e.offset = uint64(h.Size), uint64(offset)
	case tar.TypeChar, tar.TypeBlock:
		e.major, e.minor = uint64(h.Devmajor), uint64(h.Devminor)
	}
	for key, value := range h.PAXRecords {
		if name, ok := strings.CutPrefix(key, "SCHILY.xattr."); ok {
			e.xattrs[name] = value
		} else if strings.HasPrefix(key, "GNU.sparse.") {
			e.kind = tar.TypeGNUSparse
		}
	}
	return e
}

func (e *entry) appendTo(b []byte) []byte {
	b = appendString(appendString(append(b, e.kind), e.name), e.link)
	for _, n := range e.numbers() {
		b = binary.AppendUvarint(b, *n)
	}
	b = binary.AppendUvarint(b, uint64(len(e.xattrs)))
	for _, key := range slices.Sorted(maps.Keys(e.xattrs)) {
		b = appendString(appendString(b, key), e.xattrs[key])
	}
	return b
}

func appendString(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// Parse decodes and validates the index of a tar of the given size, using bounded memory. Its errors wrap
// [ErrUnmountable].
func Parse(index []byte, size int64) (*Tree, error) {
	rest, ok := bytes.CutPrefix(index, []byte(magic))
	r := &decoder{rest: rest}
	if !ok || len(index) > MaxSize || size < blockSize || r.readUint(math.MaxInt64) != uint64(size) || size > maxTarSize {
		return nil, fmt.Errorf("%w: this is not the index of a tar of %d bytes", ErrUnmountable, size)
	}
	t := newTree(size)
	for len(r.rest) > 0 {
		e := r.readEntry()
		if r.failed {
			return nil, fmt.Errorf("%w: its index is damaged, or beyond the limits", ErrUnmountable)
		}
		if err := t.add(e); err != nil {
			return nil, fmt.Errorf("%w: %.200q %w", ErrUnmountable, e.name, err)
		}
	}
	return t, nil
}

// decoder reads the fields of an index. After the first error it sets failed and returns zero values.
type decoder struct {
	rest   []byte
	failed bool
}

func (r *decoder) readUint(limit uint64) uint64 {
	n, length := binary.Uvarint(r.rest)
	if length <= 0 || n > limit {
		r.rest, r.failed = nil, true
		return 0
	}
	r.rest = r.rest[length:]
	return n
}

func (r *decoder) readString(limit int) string {
	n := int(r.readUint(uint64(limit)))
	if n > len(r.rest) {
		r.rest, r.failed = nil, true
		return ""
	}
	s := string(r.rest[:n])
	r.rest = r.rest[n:]
	return s
}

func (r *decoder) readEntry() *entry {
	e := &entry{kind: r.rest[0]}
	r.rest = r.rest[1:]
	e.name, e.link = r.readString(maxPath), r.readString(maxPath)
	limit := []uint64{0o7777, math.MaxUint32, math.MaxUint32, 1 << 40, 999_999_999, 1<<12 - 1, 1<<20 - 1, maxTarSize, maxTarSize}
	for i, n := range e.numbers() {
		*n = r.readUint(limit[i])
	}
	left := maxXattrs
	for range r.readUint(maxXattrCount) {
		if e.xattrs == nil {
			e.xattrs = map[string]string{}
		}
		key := r.readString(maxName)
		e.xattrs[key] = r.readString(left)
		left -= len(e.xattrs[key])
	}
	return e
}
