package fsdiff

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

// ErrLayer means that a layer is malformed or exceeds a limit.
var ErrLayer = errors.New("cannot compare the layer")

// Limits for each image in a comparison.
const (
	MaxFiles     = 1_000_000
	MaxBytes     = 100 << 30 // maximum uncompressed size of an image's layers
	maxNameBytes = 256 << 20 // maximum total length of an image's paths and link targets
	maxPath      = 4096
)

// Layer is an image layer to compare.
type Layer struct {
	ID     digest.Digest // digest in the manifest
	DiffID digest.Digest // digest of the uncompressed tar, according to the image config
	// Open returns the uncompressed tar stream. The reader must fail before EOF if the layer does not match ID.
	Open func(context.Context) (io.ReadCloser, error)
}

// Values of entry.kind in addition to the tar type flags.
const (
	whiteout = 'W'
	opaque   = 'O'
)

// entry holds the metadata and content hash of one tar entry in a layer.
type entry struct {
	path     string // the file's path, without a slash at either end
	link     string // link target, or major:minor of a device
	xattrs   string // hash of the extended attributes; "" if there are none
	sum      [sha256.Size]byte
	uid, gid int
	mode     uint16
	kind     byte
	isHashed bool // whether sum is valid; false for a regular file whose content was skipped
}

// reader reads the layers of one image and enforces the size limits on their total.
type reader struct {
	files, nameBytes int
	bytes            int64
	verify           bool                   // check each layer against its diff ID
	shouldHash       func(path string) bool // selects the files whose content is hashed; nil means all
	hash             hash.Hash
	buffer           []byte
}

func (r *reader) readLayers(ctx context.Context, all []Layer) (read [][]*entry, err error) {
	r.hash, r.buffer = sha256.New(), make([]byte, 256<<10)
	for _, l := range all {
		entries, err := r.readLayer(ctx, l)
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err != nil {
			return nil, fmt.Errorf("%w %s: %w", ErrLayer, l.ID, err)
		}
		read = append(read, entries)
	}
	return read, nil
}

func (r *reader) readLayer(ctx context.Context, l Layer) (entries []*entry, err error) {
	src, err := l.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer src.Close()
	var in io.Reader = &limitedReader{ctx, src, MaxBytes}
	var whole digest.Verifier
	if r.verify {
		if err := l.DiffID.Validate(); err != nil {
			return nil, fmt.Errorf("its diff ID: %w", err)
		}
		whole = l.DiffID.Verifier()
		in = io.TeeReader(in, whole)
	}
	for archive := tar.NewReader(in); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) { // names are checked below
			return nil, err
		}
		e, err := r.readEntry(h, archive)
		if err != nil {
			return nil, fmt.Errorf("%.200q: %w", h.Name, err)
		}
		if e != nil {
			entries = append(entries, e)
		}
	}
	if _, err := io.Copy(io.Discard, in); err != nil { // the digest is verified only at EOF
		return nil, err
	}
	if whole != nil && !whole.Verified() {
		return nil, fmt.Errorf("it does not unpack to %s, as its image says", l.DiffID)
	}
	return entries, nil
}

// readEntry converts a tar entry and hashes its content. It returns nil for global headers and the root directory.
func (r *reader) readEntry(h *tar.Header, content io.Reader) (e *entry, err error) {
	if r.files, r.nameBytes = r.files+1, r.nameBytes+len(h.Name)+len(h.Linkname); r.files > MaxFiles || r.nameBytes > maxNameBytes {
		return nil, fmt.Errorf("the image has more than %d files, or their names have more than %d MiB", MaxFiles, maxNameBytes>>20)
	}
	if h.Size > MaxBytes-r.bytes {
		return nil, errTooLarge
	}
	r.bytes += max(h.Size, 0)
	e = &entry{kind: h.Typeflag, mode: uint16(h.Mode & 0o7777), uid: h.Uid, gid: h.Gid, xattrs: xattrHash(h), isHashed: true}
	if e.path, err = cleanPath(h.Name); err != nil || h.Typeflag == tar.TypeXGlobalHeader {
		return nil, err
	}
	switch dir, name := path.Split(e.path); {
	case name == ".wh..wh..opq":
		return &entry{kind: opaque, path: strings.TrimSuffix(dir, "/"), isHashed: true}, nil
	case strings.HasPrefix(name, ".wh."):
		if gone := name[len(".wh."):]; gone != "" && gone != "." && gone != ".." {
			return &entry{kind: whiteout, path: dir + gone, isHashed: true}, nil
		}
		return nil, errors.New("a whiteout must name a file")
	case e.path == "": // engines give the root their own mode and owner
		return nil, nil
	}
	switch e.kind {
	case tar.TypeReg, tar.TypeGNUSparse, tar.TypeCont:
		if e.kind, e.isHashed = tar.TypeReg, r.shouldHash == nil || r.shouldHash(e.path); e.isHashed {
			err = r.sum(e, h.Size, content)
		}
	case tar.TypeLink:
		e.link, err = cleanPath(h.Linkname)
	case tar.TypeSymlink:
		e.link, e.mode = strings.Clone(h.Linkname), 0o777
	case tar.TypeChar, tar.TypeBlock:
		e.link = fmt.Sprint(h.Devmajor, ":", h.Devminor)
	case tar.TypeDir, tar.TypeFifo:
	default:
		err = fmt.Errorf("unknown tar entry type %q", e.kind)
	}
	return e, err
}

func (r *reader) sum(e *entry, size int64, content io.Reader) (err error) {
	r.hash.Reset()
	if isScripts(e.path) && size <= maxScripts {
		err = hashScripts(r.hash, content)
	} else {
		r.hash.Write([]byte{0}) // this prefix prevents collisions with the output of hashScripts
		_, err = io.CopyBuffer(r.hash, struct{ io.Reader }{content}, r.buffer)
	}
	r.hash.Sum(e.sum[:0])
	return err
}

// cleanPath validates and normalizes a path from a tar header. The result is a copy, so it does not keep a possibly
// large header in memory.
func cleanPath(name string) (string, error) {
	if len(name) > maxPath {
		return "", fmt.Errorf("a path has more than %d bytes", maxPath)
	}
	if strings.Contains("/"+name+"/", "/../") {
		return "", errors.New("a path has .. in it")
	}
	return path.Clean("/" + name)[1:], nil
}

func xattrHash(h *tar.Header) string {
	if len(h.PAXRecords) == 0 {
		return ""
	}
	var all []byte
	for _, key := range slices.Sorted(maps.Keys(h.PAXRecords)) {
		if strings.HasPrefix(key, "SCHILY.xattr.") {
			all = fmt.Appendf(all, "%q%q", key, h.PAXRecords[key])
		}
	}
	if all == nil {
		return ""
	}
	sum := sha256.Sum256(all)
	return string(sum[:])
}

var errTooLarge = fmt.Errorf("the image unpacks to more than %d GiB", MaxBytes>>30)

// limitedReader fails once it has read too many bytes or its context is done, to stop endless layers.
type limitedReader struct {
	ctx  context.Context //nolint:containedctx // of one call
	r    io.Reader
	left int64
}

func (b *limitedReader) Read(p []byte) (int, error) {
	if err := b.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := b.r.Read(p)
	if b.left -= int64(n); b.left < 0 {
		return n, errTooLarge
	}
	return n, err
}
