package transport

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	maxTarEntries = 100_000
	maxTarName    = 1024
	maxTarLinks   = 8       // longest chain of links that is followed inside a tar
	maxTarPadding = 1 << 20 // bytes inspected after the tar trailer
	tarBlock      = 512
)

// tarTree is the table of contents of a tar, read once.
type tarTree map[string]tarEntry

type tarEntry struct {
	size   int64
	link   string // path of another entry, for symbolic and hard links
	stored digest.Digest
	// content opens the file. It is nil if the file was streamed and not kept.
	content func() (io.ReadCloser, error)
}

func (t tarTree) open(name string) (file, error) {
	for range maxTarLinks {
		e, ok := t[name]
		switch {
		case !ok:
			return file{}, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		case e.link != "":
			name = e.link
			continue
		case e.content == nil:
			return file{}, fmt.Errorf("%s is neither a layer nor a document: %w", name, api.ErrBadArchive)
		}
		r, err := e.content()
		return file{ReadCloser: r, size: e.size, stored: e.stored}, err
	}
	return file{}, fmt.Errorf("%s: too many links: %w", name, api.ErrBadArchive)
}

func (t tarTree) list(dir string) (names []string, _ error) {
	for name := range t {
		if path.Dir(name) == dir {
			names = append(names, path.Base(name))
		}
	}
	return names, nil
}

// top returns the tree rooted at the directory with the image's metadata, in case the archive wraps everything in a
// folder.
func (t tarTree) top() tree {
	var dirs []string
	for name := range t {
		dir, base := path.Split(name)
		if !slices.Contains([]string{indexFile, layoutFile, archiveFile, legacyFile}, base) {
			continue
		}
		if dir == "" {
			return t
		}
		if dir = path.Clean(dir); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) != 1 {
		return t
	}
	return subTree{t, dirs[0]}
}

// tarFileFunc is called for every regular file, with tr positioned at its content.
type tarFileFunc func(name string, h *tar.Header, tr io.Reader) (tarEntry, error)

// scanTar reads the tar in r to its end and lists its files. It calls keep to build the entry of each regular file.
func scanTar(ctx context.Context, r io.Reader, keep tarFileFunc) (tarTree, error) {
	t := make(tarTree)
	tr := tar.NewReader(r)
	for n := 0; ; n++ {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			return t, errors.Join(t.checkLinks(), checkEnd(ctx, r))
		}
		if err != nil {
			return nil, badTar(ctx, err)
		}
		if n >= maxTarEntries {
			return nil, fmt.Errorf("more than %d files: %w", maxTarEntries, image.ErrTooLarge)
		}
		if err := t.add(h, tr, keep); err != nil {
			return nil, badTar(ctx, err)
		}
	}
}

func (t tarTree) add(h *tar.Header, tr io.Reader, keep tarFileFunc) error {
	if h.Typeflag == tar.TypeXGlobalHeader || isAppleDouble(h.Name) {
		return nil
	}
	name, err := cleanName(h.Name)
	if err != nil {
		return err
	}
	if h.Typeflag == tar.TypeDir {
		return nil
	}
	var e tarEntry
	switch h.Typeflag {
	case tar.TypeReg, tar.TypeCont, tar.TypeGNUSparse:
		e, err = keep(name, h, tr)
	case tar.TypeSymlink:
		to := h.Linkname
		if !path.IsAbs(to) {
			to = path.Join(path.Dir(name), to)
		}
		e.link, err = cleanName(to)
	case tar.TypeLink:
		e.link, err = cleanName(h.Linkname)
	default:
		err = fmt.Errorf("file %q is of type %q%s: %w", name, h.Typeflag, notSaved, api.ErrBadArchive)
	}
	if err != nil {
		return err
	}
	if old, ok := t[name]; ok {
		// Some tools write a file twice if two images share it.
		if same, err := sameFile(old, e); err != nil || !same {
			return errors.Join(err, fmt.Errorf("file %q twice: %w", name, ErrAmbiguous))
		}
		return nil
	}
	t[name] = e
	return nil
}

// notSaved is a hint appended to errors when a tar looks like docker export output.
const notSaved = " (an image is written by docker save; docker export writes the files of a container)"

// tooOld is appended to the error for an archive that has only [legacyFile].
const tooOld = " (Docker before 1.10 wrote this archive; load it with Docker 20.10, and save it again)"

// sameFile reports whether two entries have the same content or link target.
func sameFile(a, b tarEntry) (bool, error) {
	if a.size != b.size || a.link != b.link || a.stored != b.stored || (a.content == nil) != (b.content == nil) {
		return false, nil
	}
	if a.content == nil || a.stored != "" {
		return true, nil
	}
	var sums [2]digest.Digest
	for i, e := range []tarEntry{a, b} {
		r, err := e.content()
		if err != nil {
			return false, err
		}
		sums[i], err = digest.SHA256.FromReader(r)
		if err := errors.Join(err, r.Close()); err != nil {
			return false, err
		}
	}
	return sums[0] == sums[1], nil
}

// checkLinks rejects files whose path passes through a link, since extracting them would write to another location.
func (t tarTree) checkLinks() error {
	for name := range t {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			if t[dir].link != "" {
				return fmt.Errorf("file %q is below the link %q: %w", name, dir, api.ErrBadArchive)
			}
		}
	}
	return nil
}

func isSparse(h *tar.Header) bool {
	if h.Typeflag == tar.TypeGNUSparse {
		return true
	}
	for k := range h.PAXRecords {
		if strings.HasPrefix(k, "GNU.sparse.") {
			return true
		}
	}
	return false
}

// cleanName normalizes a path in a tar, and rejects paths that escape the archive. Some tools write a leading slash or
// "./", and Docker on Windows wrote backslashes.
func cleanName(name string) (string, error) {
	if len(name) > maxTarName || strings.Contains(name, "\x00") {
		return "", fmt.Errorf("file name %.80q: %w", name, api.ErrBadArchive)
	}
	clean := strings.TrimLeft(strings.ReplaceAll(name, `\`, "/"), "/")
	for part := range strings.SplitSeq(clean, "/") {
		if part == ".." {
			return "", fmt.Errorf("file name %.80q leads out of the archive: %w", name, api.ErrBadArchive)
		}
	}
	return path.Clean(clean), nil
}

// checkEnd rejects a second tar after the trailer, which only some tools would see. Padding and garbage are allowed.
func checkEnd(ctx context.Context, r io.Reader) error {
	b, err := io.ReadAll(io.LimitReader(r, maxTarPadding))
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if errors.Is(err, image.ErrTooLarge) {
		return err
	}
	// Other errors concern only trailing data, and are ignored.
	for ; len(b) >= tarBlock; b = b[tarBlock:] {
		if string(b[257:262]) == "ustar" {
			return fmt.Errorf("another archive after the end of the first: %w", api.ErrBadArchive)
		}
	}
	return nil
}

// badTar wraps tar format errors in api.ErrBadArchive, and passes I/O errors through.
func badTar(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	switch {
	case errors.Is(err, api.ErrBadArchive):
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("it ends in the middle, as after an interrupted download: %w", api.ErrBadArchive)
	case errors.Is(err, tar.ErrHeader):
		return fmt.Errorf("%w: %w", api.ErrBadArchive, err)
	}
	return err
}

// errSparse means that a tar has sparse entries, and must be read sequentially.
var errSparse = errors.New("sparse file")

// indexTar lists an uncompressed tar of size bytes for random access. It fails
// with errSparse where a file has holes.
func indexTar(ctx context.Context, ra io.ReaderAt, size int64) (tarTree, error) {
	sec := io.NewSectionReader(ra, 0, size)
	return scanTar(ctx, sec, func(_ string, h *tar.Header, _ io.Reader) (tarEntry, error) {
		if isSparse(h) {
			return tarEntry{}, errSparse
		}
		// archive/tar does not read ahead, so sec is at the file's first byte.
		off, err := sec.Seek(0, io.SeekCurrent)
		if err != nil {
			return tarEntry{}, err
		}
		return tarEntry{size: h.Size, content: func() (io.ReadCloser, error) {
			return io.NopCloser(io.NewSectionReader(ra, off, h.Size)), nil
		}}, nil
	})
}

// isAppleDouble reports whether name is a macOS "._" metadata file.
func isAppleDouble(name string) bool { return strings.HasPrefix(path.Base(name), "._") }

// checkKind returns an error that says what a file is if head, its first filetype.HeadSize bytes, cannot start an
// archive.
func checkKind(head []byte) error {
	if len(head) == 0 {
		return fmt.Errorf("it is empty, so the program that wrote it probably failed: %w", api.ErrBadArchive)
	}
	if filetype.Detect(head) != "" {
		return filetype.Explain(head, api.ErrBadArchive)
	}
	isBinary := func(c byte) bool { return c < '\t' } // every tar header has NUL bytes
	if sniff(head) == uncompressed && !slices.ContainsFunc(head, isBinary) {
		return fmt.Errorf("it is text, perhaps an error message from the server it came from: %w", api.ErrBadArchive)
	}
	return nil
}
