package layerindex

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/erofs/go-erofs"
)

// label is the volume name of an image. Raise its version when a tar yields other files than before, so that stored
// images are rebuilt. Version 1 had no label.
const label = "dockchain-2\x00"

// IsCurrent reports whether an EROFS image has the version that [Tree.WriteEROFS] writes.
func IsCurrent(image io.ReaderAt) bool {
	b := make([]byte, len(label))
	_, err := image.ReadAt(b, labelAt)
	return err == nil && string(b) == label
}

// WriteEROFS writes the tree's metadata as an EROFS image to out, which must be empty. Call it only once.
func (t *Tree) WriteEROFS(out *os.File) error {
	countLinks(t.root)
	buffered := bufferedFile{bufio.NewWriterSize(out, 64<<10), out}
	w := erofs.Create(buffered)
	err := w.CopyFrom(treeFS{t}, erofs.MetadataOnly())
	if err == nil {
		err = t.writeContents(w)
	}
	if err == nil {
		err = errors.Join(w.Close(), buffered.Flush())
	}
	if err == nil {
		err = t.finishEROFS(out)
	}
	if err != nil {
		return fmt.Errorf("writing the file system of a layer: %w", err)
	}
	return nil
}

// A bufferedFile joins the small writes of the erofs package, which makes about two for each file.
type bufferedFile struct {
	*bufio.Writer
	file *os.File
}

func (f bufferedFile) Seek(offset int64, whence int) (int64, error) {
	if err := f.Flush(); err != nil {
		return 0, err
	}
	return f.file.Seek(offset, whence)
}

// countLinks counts the names of each file below dir.
func countLinks(dir *file) {
	for _, f := range dir.children {
		if f.IsDir() {
			countLinks(f)
		} else {
			f.links++
		}
	}
}

// finishEROFS adds what the erofs package cannot write.
func (t *Tree) finishEROFS(f *os.File) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	const page = 4096 // a loop device drops a partial last page
	m := make(rawImage, (size+page-1)/page*page)
	if _, err := f.ReadAt(m[:size], 0); err != nil {
		return err
	}
	m.joinLinks(t.root, m.root(), map[*entry]uint64{})
	copy(m[labelAt:], label)
	_, err = f.WriteAt(m, 0)
	return err
}

func (t *Tree) writeContents(w *erofs.Writer) error {
	for name, content := range t.contents {
		f, err := w.Create("/" + name)
		if err != nil {
			return err
		}
		_, err = io.WriteString(f, content)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// treeFS adapts a Tree to the erofs package. It is an fs.FS whose files report their offsets in the tar.
type treeFS struct{ *Tree }

func (treeFS) BlockSize() uint32      { return blockSize }
func (s treeFS) DeviceBlocks() uint64 { return uint64(s.size / blockSize) }

func (s treeFS) Open(name string) (fs.File, error) {
	f := s.find(name)
	if f == nil {
		return nil, fs.ErrNotExist
	}
	return f, nil
}

func (s treeFS) ReadDir(name string) (all []fs.DirEntry, err error) {
	dir := s.find(name)
	if dir == nil {
		return nil, fs.ErrNotExist
	}
	for _, base := range slices.Sorted(maps.Keys(dir.children)) {
		all = append(all, fs.FileInfoToDirEntry(dir.children[base]))
	}
	return all, nil
}

func (s treeFS) ReadLink(name string) (string, error) {
	f := s.find(name)
	if f == nil {
		return "", fs.ErrNotExist
	}
	return f.link, nil
}

func (f *file) Stat() (fs.FileInfo, error) { return f, nil }
func (f *file) Read([]byte) (int, error)   { return 0, io.EOF }
func (f *file) Close() error               { return nil }
func (f *file) Name() string               { return f.base }
func (f *file) IsDir() bool                { return f.kind == tar.TypeDir }
func (f *file) ModTime() time.Time         { return time.Unix(int64(f.seconds), int64(f.nanoseconds)) }

func (f *file) Mode() fs.FileMode {
	if f.kind == tar.TypeSymlink {
		return fs.ModeSymlink | 0o777 // Linux has no other
	}
	return (&tar.Header{Typeflag: f.kind, Mode: int64(f.mode)}).FileInfo().Mode()
}

func (f *file) Size() int64 {
	if f.kind != tar.TypeReg {
		return 0
	}
	return int64(f.size)
}

func (f *file) DataRange() []erofs.DataRange {
	return []erofs.DataRange{{Offset: int64(f.offset), Size: f.Size()}}
}

func (f *file) Sys() any {
	return &erofs.Stat{
		Mode: f.Mode(), UID: uint32(f.uid), GID: uint32(f.gid), Mtime: f.seconds, MtimeNs: uint32(f.nanoseconds), Xattrs: f.attributes(),
		Nlink: f.linkCount(),
		Rdev:  uint32(f.minor&0xff | f.major<<8 | f.minor&^0xff<<12), // Linux's 32-bit device number encoding
	}
}

func (f *file) linkCount() int {
	if !f.IsDir() {
		return f.links
	}
	n := 2
	for _, child := range f.children {
		if child.IsDir() {
			n++
		}
	}
	return n
}

// attributes returns the extended attributes of f, with workarounds for two bugs in the erofs package. It recognizes
// ACL names only with a trailing dot. It also writes a file's data location directly after the attributes, while the
// kernel expects 8-byte alignment, so a nameless attribute, which the kernel hides, serves as padding.
func (f *file) attributes() map[string]string {
	if len(f.xattrs) == 0 && !f.opaque {
		return nil
	}
	const header, entry = 12, 4 // bytes
	all, size := map[string]string{}, header
	for key, value := range f.xattrs {
		switch space, name, _ := strings.Cut(key, "."); {
		case space == "user" && f.kind != tar.TypeReg && f.kind != tar.TypeDir: // see xattr(7)
		case space == "system":
			all[key+"."], size = value, size+(entry+len(value)+3)/4*4
		default:
			all[key], size = value, size+(entry+len(name)+len(value)+3)/4*4
		}
	}
	if f.opaque {
		all["trusted.overlay.opaque"] = "y"
	}
	if f.kind == tar.TypeReg && size%8 != 0 {
		all[""] = ""
	}
	return all
}
